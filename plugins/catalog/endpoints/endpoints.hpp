#pragma once

#include <switchyard/netrpc/endpoints.hpp>

#include <plugins/catalog/query/imported.hpp>
#include <plugins/catalog/server.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <proto/consul/structure.hpp>
#include <proto/netrpc/error_text.hpp>

#include <algorithm>
#include <concepts>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// How a request or a reply lies in the body of a call.
template <class Type>
struct Body {
  [[nodiscard]] static auto decode(std::span<const std::byte> body) {
    return consul::decode<Type>(body);
  }

  static void encode(const Type& object, std::vector<std::byte>& out) {
    consul::encode(object, out);
  }

  /// What Go would say of a body that is none at all.
  [[nodiscard]] static auto refuse(std::span<const std::byte> body) {
    return netrpc::no_structure(body);
  }
};

/// The methods of net/rpc that this plugin answers, as long as this lives. Made and destroyed on
/// control.
class Endpoints {
public:
  /// What a request may make this server read.
  enum class Size { Small, Large };

  /// Makes the answer to a read and its index; says what it was made of. Throws Refusal.
  template <class Request, class Reply>
  using Answer = void (*)(const Reader& state, const Request& request, Interest&, Reply& reply);

  /// Does a write at the leader: answers `call` or proposes a command for it. Throws Refusal.
  template <class Request>
  using Write =
      void (*)(Server& server, const CallPointer& call, Request& request, Router::Here here);

  /// Answers at any server.
  template <class Request>
  using Anywhere = void (*)(Server& server, const CallPointer& call, const Request& request);

  /// `server` outlives this.
  explicit Endpoints(Server& server) : server_{server} {}

  template <class Request, class Reply>
  requires std::derived_from<Request, consul::QueryOptions> &&
      std::derived_from<Reply, consul::QueryMeta>

  void read(std::string_view method, Size size, Answer<Request, Reply> answer) {
    const auto first = size == Size::Small ? Queries::First::Here : Queries::First::InHerd;
    add_read(method, Reading<Request, Reply>{answer, first, false});
  }

  /// The same of one that never waits, whatever the request says, and whose index stays as it is.
  /// Its answer is made for each caller: it may be shuffled.
  template <class Request, class Reply>
  void read_once(std::string_view method, Answer<Request, Reply> answer) {
    add_read(method, Reading<Request, Reply>{answer, Queries::First::Worker, true});
  }

  template <class Request>
  void write(std::string_view method, Write<Request> begin) {
    add<Request>(method, [this, begin](CallPointer call, Request request) {
      // Whoever leads may take it for something of its own cluster.
      const auto refused = is_of_peer(request) ? server_.has_consul_servers() : false;
      if (!refused.has_value()) return call->fail(kNoLeader);
      if (*refused)
        return call->fail("a server of the cluster is a Consul that does not know peers");
      Terms terms{
          .datacenter = request.datacenter,
          .read =
              std::derived_from<Request, consul::QueryOptions>, // Consul's agents ask again, too
          .patience = server_.config().apply_timeout};
      const Writing<Request> writing{server_, begin};
      if (server_.router().is_here(terms)) return writing(call, std::move(request));
      server_.router().route(std::move(call), std::move(terms), writing);
    });
  }

  template <class Request>
  void anywhere(std::string_view method, Anywhere<Request> answer) {
    add<Request>(method, [this, answer](const CallPointer& call, const Request& request) {
      answer(server_, call, request);
    });
  }

  /// Answers, at the leader or where what is stale will do, of what is not in the state alone.
  /// Throws Refusal.
  template <class Request>
  requires std::derived_from<Request, consul::QueryOptions>

  void look(std::string_view method, Anywhere<Request> answer) {
    add<Request>(method, [this, answer](CallPointer call, Request request) {
      if (request.min_query_index != 0) server_.queries().announce(call);
      Terms terms{
          .datacenter = request.datacenter,
          .read = true,
          .stale = request.allow_stale,
          .patience = patience(request),
          .blocks = request.min_query_index != 0};
      server_.router().route(
          std::move(call),
          std::move(terms),
          [this, answer, request = std::move(request)](const CallPointer& at) {
            if (!server_.machine()) return server_.held_calls().take(at);
            try {
              answer(server_, at, request);
            } catch (const Refusal& refusal) {
              at->fail(refusal.what());
            }
          });
    });
  }

  /// What this server cannot do, but one of Consul's that leads may: `refuse` says so where none
  /// does. A `read` may be asked again.
  template <class Request>
  void leaders(std::string_view method, bool read, Anywhere<Request> refuse) {
    add<Request>(method, [this, read, refuse](CallPointer call, Request request) {
      if (read && request.min_query_index != 0) server_.queries().announce(call);
      Terms terms{.datacenter = request.datacenter, .read = read, .patience = kLongest};
      server_.router().route(
          std::move(call),
          std::move(terms),
          [this, refuse, request = std::move(request)](const CallPointer& at) {
            refuse(server_, at, request);
          });
    });
  }

private:
  static constexpr std::chrono::nanoseconds kLongest = std::chrono::minutes{11};

  /// Whether a write is about something that came from a peer.
  template <class Request>
  static bool is_of_peer(const Request& request) {
    if constexpr (requires { request.peer_name; }) return !request.peer_name.empty();
    if constexpr (requires { request.ops; }) {
      return request.ops && std::ranges::any_of(*request.ops, [](const auto& operation) {
               const auto& [_kv, _intention, node, service, check, _session] = operation;
               return (node && !node->node.peer_name.empty()) ||
                      (service && !service->service.peer_name.empty()) ||
                      (check && !check->check.peer_name.empty());
             });
    }
    return false;
  }

  /// How a write is begun. Few have to wait or begin again: those decode their request once more,
  /// so that none keeps a copy of it.
  template <class Request>
  struct Writing {
    Server& server;
    Write<Request> begin;

    void operator()(const CallPointer& call) const {
      (*this)(call, Body<Request>::decode(call->body()).value());
    }

    void operator()(const CallPointer& call, Request request) const {
      if (!server.machine()) return server.held_calls().take(call);
      if (request.datacenter.empty()) request.datacenter = server.config().datacenter;
      try {
        begin(server, call, request, *this);
      } catch (const Refusal& refusal) {
        call->fail(refusal.what());
      }
    }
  };

  /// How a read is answered.
  template <class Request, class Reply>
  struct Reading {
    Answer<Request, Reply> answer;
    Queries::First first;
    bool once;
  };

  /// How long a forwarded read may take.
  static std::chrono::nanoseconds patience(const consul::QueryOptions& options) {
    return options.min_query_index != 0 ? kLongest : std::chrono::seconds{60};
  }

  template <class Request, class Reply>
  void add_read(std::string_view method, Reading<Request, Reply> reading) {
    const auto take = [this, reading](CallPointer call, Request request) {
      if (reading.once) request.min_query_index = 0;
      if (request.datacenter.empty()) request.datacenter = server_.config().datacenter;
      Terms terms{
          .datacenter = request.datacenter,
          .read = true,
          .stale = request.allow_stale,
          .patience = patience(request),
          .blocks = request.min_query_index != 0};
      if (request.min_query_index != 0) server_.queries().announce(call);
      auto here = here_for(terms, std::make_shared<const Request>(std::move(request)), reading);
      server_.router().route(std::move(call), std::move(terms), std::move(here));
    };
    // Short reads are answered where they come, which may be the threads of the leadership.
    const auto paced = reading.first == Queries::First::InHerd ? SY_NETRPC_PACED : 0;
    add<Request>(method, take, SY_NETRPC_REPEATABLE | paced);
  }

  /// The request is shared with whoever may have to ask again.
  template <class Request, class Reply>
  Router::Here
  here_for(Terms terms, std::shared_ptr<const Request> request, Reading<Request, Reply> reading) {
    return
        [this, terms = std::move(terms), request = std::move(request), reading](CallPointer call) {
          if (!server_.machine())
            return server_.held_calls().take(std::move(call), request->min_query_index != 0);
          auto then = [this, request, reading](CallPointer verified) {
            server_.queries().begin(
                std::move(verified), *request, reading.first, evaluate(request, reading));
          };
          if (!request->require_consistent) return then(std::move(call));
          server_.verify(call, terms, here_for(terms, request, reading), std::move(then));
        };
  }

  template <class Request, class Reply>
  Queries::Evaluate
  evaluate(std::shared_ptr<const Request> shared, Reading<Request, Reply> reading) {
    return
        [this, shared = std::move(shared), reading](
            WhileOpen& state, Interest& interest, Queries::Due due, std::vector<std::byte>& out) {
          const auto& request = *shared;
          Reply reply;
          if constexpr (requires { request.peer_name; }) {
            read_at(state, request.peer_name, interest, [&](const Reader& own, Interest& of_own) {
              reading.answer(own, request, of_own, reply);
            });
          } else {
            reading.answer(state, request, interest, reply);
          }
          state.let_go();
          if (!reading.once) reply.index = std::max<std::uint64_t>(reply.index, 1);
          if (!due(reply.index)) return reply.index;
          server_.leadership().describe(reply);
          Body<Reply>::encode(reply, out);
          return reply.index;
        };
  }

  /// Decodes the request first: one that does not decode is answered as Go would.
  template <class Request, class Take>
  void add(std::string_view method, Take take, std::uint32_t flags = 0) {
    endpoints_.emplace_back(
        server_.host(),
        method,
        [take, name = std::string{method}](NetrpcCall call, std::span<const std::byte> body) {
          if (const auto wrong = Body<Request>::refuse(body)) return std::move(call).reject(*wrong);
          auto request = Body<Request>::decode(body);
          if (!request) {
            return std::move(call).reject("codec.decoder: " + request.error().message());
          }
          take(std::make_shared<Call>(std::move(call), name, body), *std::move(request));
        },
        [this](sy_netrpc_call* call) {
          server_.queries().cancel(call);
          server_.router().cancel(call);
        },
        flags);
  }

  Server& server_;
  std::vector<NetrpcEndpoint> endpoints_;
};

/// For who answers anywhere(), where another datacenter may be named: then the call has failed.
[[nodiscard]] inline bool
is_here(const Server& server, const CallPointer& call, const std::string& datacenter) {
  if (datacenter.empty() || datacenter == server.config().datacenter) return true;
  call->fail(kNoPath);
  return false;
}

// Each registers the methods of one service.
void add_status(Endpoints& endpoints);
void add_kvs(Endpoints& endpoints);
void add_catalog(Endpoints& endpoints);
void add_health(Endpoints& endpoints);
void add_sessions(Endpoints& endpoints);
void add_coordinates(Endpoints& endpoints);
void add_internal(Endpoints& endpoints);
void add_operator(Endpoints& endpoints);
void add_disabled(Endpoints& endpoints);
void add_events(Endpoints& endpoints, const Config& config);
void add_intentions(Endpoints& endpoints);
void add_federation_states(Endpoints& endpoints);
void add_txn(Endpoints& endpoints);
void add_config_entries(Endpoints& endpoints);
void add_prepared_queries(Endpoints& endpoints);

} // namespace switchyard::catalog
