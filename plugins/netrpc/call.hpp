#pragma once

#include <switchyard/host.hpp>
#include <switchyard/netrpc/endpoints.h>

#include <plugins/netrpc/endpoint_table.hpp>
#include <plugins/netrpc/stream_owner.hpp>

#include <boost/intrusive/list.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::netrpc {

class Conversation;
class Loop;

/// How an endpoint has answered.
enum class Verdict : std::uint8_t {
  Reply,  ///< with an object
  Fail,   ///< with an error text
  Reject, ///< with an error text, and the stream ends
  Drop,   ///< not at all, and the stream ends
};

struct Answer {
  Verdict verdict;
  sy_bytes content; ///< object or text
};

/// What an endpoint has replied, as it is passed on: no bytes are no msgpack object.
[[nodiscard]] std::span<const std::byte> object_or_nil(std::span<const std::byte> reply) noexcept;

/// The same of a failure: without a text it would be taken for a success.
[[nodiscard]] std::string_view error_text(std::string_view text) noexcept;

/// Logs that an endpoint has answered twice. Only inside of its function is the call sure to be
/// there for that; a crash would be held against this plugin.
void tell_second_answer(const Host& host, std::string_view method);

/// One request from the wire on its way through its endpoint. It is answered on any thread; what
/// becomes of the answer is decided on its loop, where it ends.
class Call final : public sy_netrpc_call,
                   public boost::intrusive::list_base_hook<
                       boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
public:
  /// `conversation` waits for the answer; it calls orphan() when it goes first.
  Call(Loop& loop, Conversation& conversation, std::uint64_t seq, EndpointUse endpoint);
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  /// Gives the request to the endpoint. True when that has answered from inside: then the call is
  /// gone. Otherwise it stays until it is answered, `method` being remembered. [loop]
  bool run(std::string_view method, sy_bytes body);

  /// Keeps `request`, header and body, of a call that stays, if that may be made again. [loop]
  void remember(std::span<const std::byte> request);

  /// What was remembered; empty if nothing was. [loop]
  [[nodiscard]] std::span<const std::byte> request() const noexcept { return request_; }

  /// Tells the endpoint, once, that the answer is wanted soon, unless it has given it. [loop]
  void cancel();

  /// Nobody waits any more; the call still ends when it is answered, and is among `orphans`, if
  /// that is not null, until then. [loop]
  void orphan(std::shared_ptr<Orphans> orphans);

  /// Gives the answer to who waits for it. The call is gone afterwards. [loop]
  void end();

  /// It is answered, and its loop will never hear of that: its endpoint may leave. Any thread.
  void strand() noexcept { let_go(); }

  /// Bytes of the request. [loop]
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  /// "Service.Method". [loop]
  [[nodiscard]] std::string_view method() const noexcept { return running_method_; }

  [[nodiscard]] const sy_registration* registration() const noexcept { return registration_; }

private:
  static const sy_netrpc_call_api kApi;

  void answer(Verdict verdict, sy_bytes content);
  void let_go() noexcept;

  Loop& loop_;
  Conversation* conversation_; ///< null for an orphan; [loop]
  const std::uint64_t seq_;
  EndpointUse endpoint_;
  const sy_registration* const registration_ = endpoint_.registration();
  /// Who keeps endpoint_ of one that never ends: run(), a cancel that may come, and the answer.
  std::atomic<int> keepers_ = 3;
  const std::string remote_;
  std::string method_;
  std::string_view running_method_;           ///< run()'s argument, and then method_
  std::atomic<bool> needs_no_cancel_ = false; ///< it has had one, or is answered
  std::atomic<bool> answered_ = false;
  std::atomic<bool> awaited_ = true;
  const bool repeatable_ = endpoint_.repeatable();
  const bool paced_ = endpoint_.paced();
  std::size_t size_ = 0;
  std::vector<std::byte> request_;
  std::shared_ptr<Orphans> orphans_;

  // Set by whoever answers, read on the loop after the detour.
  Verdict verdict_ = Verdict::Drop;
  std::vector<std::byte> content_;
};

} // namespace switchyard::netrpc
