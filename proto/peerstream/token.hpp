#pragma once

#include <boost/system/result.hpp>
#include <consul/peering.pb.h>

#include <string>
#include <string_view>
#include <vector>

namespace switchyard::peerstream {

/// What an operator carries from the cluster that is dialled to the one that dials.
struct Token {
  std::vector<std::string> roots;            ///< PEM, each ends a line; none: dial without TLS
  std::vector<std::string> manual_addresses; ///< "host:port"; where there are any, the only ones
  std::vector<std::string> addresses;        ///< "host:port" of its servers
  std::string server_name;                   ///< in the certificate of each, and sent as SNI
  std::string peer_id;                       ///< of the record at the cluster that is dialled
  std::string secret;                        ///< is exchanged once
  hashicorp::consul::internal::peering::RemoteInfo remote; ///< who is dialled
};

/// Why a token is none, in the words of Consul where it has any. Nothing of the token's secret.
struct TokenProblem {
  std::string text;
};

/// Padded base64 of a JSON object.
[[nodiscard]] std::string encode_token(const Token& token);

/// A token that can be dialled with. Keys that it should not have are passed over.
[[nodiscard]] boost::system::result<Token, TokenProblem> decode_token(std::string_view text);

} // namespace switchyard::peerstream
