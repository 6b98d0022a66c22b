#pragma once

#include <host/config/config.hpp>

#include <boost/system/result.hpp>

#include <memory>
#include <string>

namespace switchyard::host {

class TlsContexts;

/// The `[tls]` of a server on trial that works in `directory`.
[[nodiscard]] TlsConfig trial_certificate(const std::string& directory);

/// Writes its files: a new authority, and one certificate for "localhost" that the server and its
/// peers show each other. Returns what these need; else a clause.
[[nodiscard]] boost::system::result<std::shared_ptr<const TlsContexts>, std::string>
make_trial_certificate(const std::string& directory);

} // namespace switchyard::host
