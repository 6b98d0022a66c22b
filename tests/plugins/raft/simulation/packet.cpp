#include "packet.hpp"

#include <proto/raftwire/answer.hpp>

namespace switchyard::raft::simulation {
namespace {

template <class Body>
AnswerBody body_of(boost::system::result<Body> decoded) {
  if (!decoded) return std::monostate{};
  return *decoded;
}

AnswerBody decode_answer(const Message& asked, std::span<const std::byte> object) {
  if (std::holds_alternative<SendSnapshot>(asked)) {
    return body_of(raftwire::decode_install_snapshot_answer(object));
  }
  if (std::holds_alternative<raftwire::RequestVoteRequest>(asked)) {
    return body_of(raftwire::decode_request_vote_answer(object));
  }
  if (std::holds_alternative<raftwire::PreVoteRequest>(asked)) {
    return body_of(raftwire::decode_pre_vote_answer(object));
  }
  if (std::holds_alternative<raftwire::TimeoutNowRequest>(asked)) {
    return body_of(raftwire::decode_timeout_now_answer(object));
  }
  return body_of(raftwire::decode_append_entries_answer(object));
}

} // namespace

RequestPacket::RequestPacket(Bytes written) : bytes{std::move(written)} {
  const auto frame = raftwire::RequestExtent{}.scan(bytes);
  if (!frame || !*frame) return;
  if (auto decoded = (*frame)->decode()) request = std::move(*decoded);
  behind = std::span{bytes}.subspan((*frame)->size);
}

AnswerPacket::AnswerPacket(Bytes written, const Message& asked) : bytes{std::move(written)} {
  const auto frame = raftwire::AnswerExtent{}.scan(bytes);
  if (!frame || !*frame) return;
  whole = true;
  body = decode_answer(asked, (*frame)->object);
  error = (*frame)->error;
}

} // namespace switchyard::raft::simulation
