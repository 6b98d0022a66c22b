#pragma once

#include <host/reload/draft.hpp>

#include <functional>
#include <string>

namespace switchyard::host {

/// Sees `generation` out of the process: host/swap/departure.hpp.
using SeeOut = std::function<void(Generations& plugin, Instance& generation)>;

/// Records all of `draft.fresh` in one write, before any is loaded: a crash of the first is not to
/// leave the next start the new versions of the others.
[[nodiscard]] ReloadFault put_on_trial(ReloadDraft& draft);

/// Brings one of `draft.fresh` up to where it could serve; an exclusive one only to where it can
/// take over. One that joins gives its interfaces already, even those of one that is to go: those
/// that come after it may need them.
[[nodiscard]] ReloadFault bring_up(ReloadDraft& draft, FreshPlugin& fresh);

/// Everything changes hands, the server follows `draft.next`, and what is replaced or removed
/// leaves. On failure undo_reload() is next.
[[nodiscard]] ReloadFault flip_reload(ReloadDraft& draft, const SeeOut& see_out);

/// Those that have changed hands have them again, and what is new goes, because of `why`: consumers
/// before providers. A sentence when one that serves has let go and cannot go on; else empty.
[[nodiscard]] std::string
undo_reload(ReloadDraft& draft, const std::string& why, const SeeOut& see_out);

} // namespace switchyard::host
