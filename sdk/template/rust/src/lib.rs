//! What the host calls, in the order of a plugin's life. Normative: ABI.md of the SDK.

mod abi;
mod greeting;
mod guest;
mod panics;

use abi::{Connection, Error, Host, Instance, Loops, Plugin, Status, Text};
use guest::Guests;
use std::os::raw::{c_char, c_void};
use std::panic::{catch_unwind, AssertUnwindSafe};

/// Both copies of the manifest that the host compares. Id and version below say the same.
const MANIFEST: &str = concat!(include_str!("../manifest.json"), "\0");

#[used]
#[link_section = ".note.switchyard"]
static NOTE: abi::Note<{ MANIFEST.len() }> = abi::note(MANIFEST);

#[no_mangle]
#[allow(non_upper_case_globals)]
pub static switchyard_plugin_v0: Plugin = Plugin {
    magic: abi::PLUGIN_MAGIC,
    struct_size: std::mem::size_of::<Plugin>() as u32,
    abi_major: abi::ABI_MAJOR,
    abi_minor: abi::ABI_MINOR,
    flags: 0,
    id: "@id@\0".as_ptr() as *const c_char,
    version: concat!(env!("CARGO_PKG_VERSION"), "\0").as_ptr() as *const c_char,
    manifest: MANIFEST.as_ptr() as *const c_char,
    check_config: None,
    init,
    start,
    activate,
    serve: Some(serve),
    serve_descriptor: None,
    health,
    drain,
    abort_all,
    stop,
    destroy,
    query: None,
    quiesce: None,
    take_over: None,
};

/// Runs `body`; a panic or an Err is a status and a sentence for the operator: what is wrong,
/// where, and what to do about it.
unsafe fn guarded(
    error: *mut Error,
    body: impl FnOnce() -> Result<(), (Status, &'static str)>,
) -> Status {
    let failed = match catch_unwind(AssertUnwindSafe(body)) {
        Ok(Ok(())) => return abi::OK,
        Ok(Err((status, text))) => (status, text.to_owned()),
        Err(panic) => (abi::INTERNAL, format!("a panic: {}", panics::describe(&*panic))),
    };
    let text = &mut (*error).text;
    let mut size = failed.1.len().min(text.len() - 1);
    while !failed.1.is_char_boundary(size) {
        size -= 1;
    }
    text[..size].copy_from_slice(&failed.1.as_bytes()[..size]);
    text[size] = 0;
    (*error).code = failed.0;
    failed.0
}

unsafe fn guests<'a>(instance: *mut Instance) -> &'a Guests {
    &*(instance as *const Guests)
}

/// `config` is an empty table: there is no check_config.
unsafe extern "C" fn init(
    host: *const Host,
    _config: Text,
    made: *mut *mut Instance,
    error: *mut Error,
) -> Status {
    guarded(error, || {
        panics::hook();
        let loops = ((*host).service)(host, abi::LOOPS.as_ptr().cast()) as *const Loops;
        if loops.is_null() {
            return Err((abi::UNSUPPORTED, "this host has no switchyard.host.loops/1"));
        }
        *made = Box::into_raw(Guests::new(host, loops)).cast();
        Ok(())
    })
}

/// Get ready: threads, tables. Take nothing that a second instance could not have, too.
unsafe extern "C" fn start(_instance: *mut Instance, error: *mut Error) -> Status {
    guarded(error, || Ok(()))
}

/// Begin work of your own: dial, take what is exclusive. While manifest.json says "rehearse", a swap
/// calls it in a trial process first.
unsafe extern "C" fn activate(_instance: *mut Instance, error: *mut Error) -> Status {
    guarded(error, || Ok(()))
}

unsafe extern "C" fn serve(
    instance: *mut Instance,
    _protocol: u32,
    connection: *mut Connection,
) -> Status {
    // Whatever panics in a conversation has been caught there; here nothing has been taken yet.
    catch_unwind(AssertUnwindSafe(|| guests(instance).enter(connection)))
        .unwrap_or_else(|panic| guests(instance).complain("serve", panic))
}

unsafe extern "C" fn health(_instance: *mut Instance, error: *mut Error) -> Status {
    guarded(error, || Ok(()))
}

unsafe extern "C" fn drain(
    instance: *mut Instance,
    _deadline: u64, // the host keeps it: abort_all comes then
    done: abi::DrainDone,
    context: *mut c_void,
) -> Status {
    match catch_unwind(AssertUnwindSafe(|| guests(instance).drain(done, context))) {
        Ok(()) => abi::OK,
        Err(panic) => guests(instance).complain("drain", panic),
    }
}

unsafe extern "C" fn abort_all(instance: *mut Instance) {
    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| guests(instance).abort())) {
        guests(instance).complain("abort_all", panic);
    }
}

unsafe extern "C" fn stop(instance: *mut Instance, error: *mut Error) -> Status {
    guarded(error, || match guests(instance).wait() {
        true => Ok(()),
        false => Err((abi::TIMED_OUT, "a connection does not end")),
    })
}

unsafe extern "C" fn destroy(instance: *mut Instance) {
    let all = AssertUnwindSafe(Box::from_raw(instance as *mut Guests));
    drop(catch_unwind(move || drop(all)));
    drop(catch_unwind(panics::unhook));
}

