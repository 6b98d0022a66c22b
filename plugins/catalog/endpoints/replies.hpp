#pragma once

#include <plugins/catalog/query/call.hpp>
#include <proto/consul/structure.hpp>
#include <proto/msgpack/writer.hpp>

#include <vector>

namespace switchyard::catalog {

/// Of who has no answer but that it is done.
inline void reply_empty(Call& call) {
  std::vector<std::byte> body;
  msgpack::Writer{body}.map(0);
  call.reply(body);
}

inline void reply_boolean(Call& call, bool value) {
  std::vector<std::byte> body;
  msgpack::Writer{body}.boolean(value);
  call.reply(body);
}

inline void reply_string(Call& call, std::string_view text) {
  std::vector<std::byte> body;
  msgpack::Writer{body}.string(text);
  call.reply(body);
}

template <consul::Structured Reply>
void reply_structure(Call& call, const Reply& reply) {
  std::vector<std::byte> body;
  consul::encode(reply, body);
  call.reply(body);
}

} // namespace switchyard::catalog
