//! Panics are caught where the host called, and then logged or returned: this has the words for it.

use std::any::Any;
use std::sync::Mutex;

/// Text and place of the last panic, of whichever thread. What `catch_unwind` gives has no place.
static LAST: Mutex<Option<(String, String)>> = Mutex::new(None);

/// Replaces the hook of std, which would make a thread-local on a thread of the host: that keeps
/// the code in memory after a swap.
pub fn hook() {
    std::panic::set_hook(Box::new(|panic| {
        if let (Some(place), Ok(mut last)) = (panic.location(), LAST.lock()) {
            *last = Some((text(panic.payload()).to_owned(), place.to_string()));
        }
    }));
}

/// Frees what `hook` has made.
pub fn unhook() {
    drop(std::panic::take_hook());
    drop(take_last());
}

/// What a panic has said, and where, unless another thread has had one since.
pub fn describe(panic: &(dyn Any + Send)) -> String {
    match take_last() {
        Some((said, place)) if said == text(panic) => format!("{said} (at {place})"),
        _ => text(panic).to_owned(),
    }
}

fn take_last() -> Option<(String, String)> {
    LAST.lock().ok()?.take()
}

fn text(panic: &(dyn Any + Send)) -> &str {
    match panic.downcast_ref::<String>() {
        Some(text) => text,
        None => panic.downcast_ref::<&str>().copied().unwrap_or("no text"),
    }
}
