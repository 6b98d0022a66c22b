// Load for a gRPC server with switchyard.test.v1.Echo/Unary; checks every answer, prints one line
// of JSON, exits with 1 when a call failed.
//
//   grpcbench-client unary ADDRESS PID IN_FLIGHT SECONDS   calls on as few as 4 connections
//   grpcbench-client churn ADDRESS PID IN_FLIGHT SECONDS   a new connection for every call
//   grpcbench-client count ADDRESS PID CALLS               one call at a time
//   grpcbench-client idle ADDRESS PID CONNECTIONS          memory of connections, each used once
//
// PID is the server: its processor time and memory are read from /proc. Before these may stand
//
//   --ca FILE       TLS, with a server whose certificate is of that CA
//   --bytes COUNT   the payload of a request, and so of its answer (100)
#include "text_of.hpp"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <echo.grpc.pb.h>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace {

using namespace switchyard::test::v1;
using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr int kConnections = 4;
constexpr auto kWarmUp = std::chrono::seconds{1};
constexpr int kFailuresMax = 100;

/// The server, and what is said to it.
struct Target {
  std::string address;
  int pid = 0;
  std::shared_ptr<grpc::ChannelCredentials> credentials = grpc::InsecureChannelCredentials();
  EchoRequest request;

  [[nodiscard]] std::shared_ptr<grpc::Channel> connect() const {
    static int number = 0;
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1); // a connection of its own
    arguments.SetInt("switchyard.number", ++number);
    return grpc::CreateCustomChannel(address, credentials, arguments);
  }
};

/// Processor time of a process so far, in seconds, user and system.
double cpu_of(int pid) {
  const auto text = text_of("/proc/" + std::to_string(pid) + "/stat");
  const auto end_of_name = text.rfind(')');
  if (end_of_name == text.npos) return 0;
  std::istringstream fields{text.substr(end_of_name + 2)};
  std::string field;
  double ticks = 0;
  for (int number = 3; number <= 15 && fields >> field; ++number) {
    if (number >= 14) ticks += std::atof(field.c_str());
  }
  return ticks / static_cast<double>(sysconf(_SC_CLK_TCK));
}

long resident_kib(int pid) {
  std::ifstream file{"/proc/" + std::to_string(pid) + "/smaps_rollup"};
  std::string line;
  while (std::getline(file, line)) {
    if (line.starts_with("Rss:")) return std::atol(line.c_str() + 4);
  }
  return 0;
}

struct Call {
  std::shared_ptr<grpc::Channel> channel;
  std::size_t slot;
  Clock::time_point begun = Clock::now();
  grpc::ClientContext context;
  grpc::Status status;
  EchoReply reply;
  std::unique_ptr<grpc::ClientAsyncResponseReader<EchoReply>> reader;
};

/// A closed loop: as many calls as there are in flight, each followed by the next one.
class Load {
public:
  Load(const Target& target, bool churn) : target_{target}, churn_{churn} {}

  /// True when no call failed.
  bool run(std::size_t in_flight, Seconds measured) {
    if (!churn_) {
      for (std::size_t i = 0; i < std::min<std::size_t>(in_flight, kConnections); ++i)
        channels_.push_back(target_.connect());
    }
    const auto begin = Clock::now();
    auto from = begin + kWarmUp;
    const auto until = from + std::chrono::duration_cast<Clock::duration>(measured);
    double cpu = 0;
    bool warm = false;
    for (std::size_t slot = 0; slot < in_flight; ++slot)
      start(slot);

    double cpu_used = 0;
    auto stopped = until;
    bool stopping = false;
    std::size_t running = in_flight;
    void* tag = nullptr;
    bool good = false;
    while (running > 0 && queue_.Next(&tag, &good)) {
      const std::unique_ptr<Call> call{static_cast<Call*>(tag)};
      const auto now = Clock::now();
      if (!warm && now >= from) {
        warm = true;
        from = now;
        cpu = cpu_of(target_.pid);
        latencies_.clear();
      }
      take(*call, now);
      if (!stopping && (now >= until || failures_ >= kFailuresMax)) {
        stopping = true;
        stopped = now;
        cpu_used = cpu_of(target_.pid) - cpu;
        counted_ = latencies_.size();
      }
      if (stopping) {
        --running;
      } else {
        start(call->slot);
      }
    }
    print(Seconds{stopped - from}.count(), cpu_used);
    return failures_ == 0;
  }

private:
  void start(std::size_t slot) {
    auto call = std::make_unique<Call>();
    call->slot = slot;
    call->channel = churn_ ? target_.connect() : channels_[slot % channels_.size()];
    auto stub = Echo::NewStub(call->channel);
    call->reader = stub->AsyncUnary(&call->context, target_.request, &queue_);
    auto* started = call.release();
    started->reader->Finish(&started->reply, &started->status, started);
  }

  void take(const Call& call, Clock::time_point now) {
    if (call.status.ok() && call.reply.payload() == target_.request.payload()) {
      latencies_.push_back(std::chrono::duration<double, std::micro>{now - call.begun}.count());
    } else {
      ++failures_;
      failure_ = call.status.error_message();
    }
  }

  void print(double seconds, double cpu_used) {
    latencies_.resize(std::min(counted_, latencies_.size()));
    std::ranges::sort(latencies_);
    const auto part = [this](double share) {
      if (latencies_.empty()) return 0.0;
      return latencies_[static_cast<std::size_t>(
          share * static_cast<double>(latencies_.size() - 1))];
    };
    const auto calls = static_cast<double>(latencies_.size());
    std::printf(
        "{\"per_s\": %.1f, \"server_cpu_us\": %.3f, \"p50_us\": %.1f, \"p99_us\": %.1f, "
        "\"failed\": %d, "
        "\"failure\": \"%s\"}\n",
        calls / seconds,
        calls > 0 ? cpu_used * 1e6 / calls : 0.0,
        part(0.5),
        part(0.99),
        failures_,
        failure_.c_str());
  }

  const Target& target_;
  const bool churn_;
  grpc::CompletionQueue queue_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::vector<double> latencies_; // of the measured calls that succeeded, in microseconds
  std::size_t counted_ = 0;
  int failures_ = 0;
  std::string failure_;
};

/// One call on `channel`, waited for.
bool call(const std::shared_ptr<grpc::Channel>& channel, const EchoRequest& request) {
  grpc::ClientContext context;
  EchoReply reply;
  const auto status = Echo::NewStub(channel)->Unary(&context, request, &reply);
  if (!status.ok()) std::fprintf(stderr, "%s\n", status.error_message().c_str());
  return status.ok() && reply.payload() == request.payload();
}

bool count(const Target& target, int calls) {
  const auto channel = target.connect();
  for (int i = 0; i < calls; ++i) {
    if (!call(channel, target.request)) return false;
  }
  std::printf("{\"calls\": %d}\n", calls);
  return true;
}

bool idle(const Target& target, int connections) {
  std::vector<std::shared_ptr<grpc::Channel>> held{target.connect()};
  if (!call(held.back(), target.request)) return false; // what the first makes, it makes for all
  const auto before = resident_kib(target.pid);
  for (int i = 0; i < connections; ++i) {
    held.push_back(target.connect());
    if (!call(held.back(), target.request)) return false;
  }
  std::printf(
      "{\"kib_per_connection\": %.2f}\n",
      static_cast<double>(resident_kib(target.pid) - before) / connections);
  return true;
}

} // namespace

int main(int argc, char** argv) {
  std::vector<std::string> words{argv + 1, argv + argc};
  const auto option = [&](const char* name, std::string otherwise) {
    const auto at = std::ranges::find(words, name);
    if (words.end() - at < 2) return otherwise;
    auto value = at[1];
    words.erase(at, at + 2);
    return value;
  };
  Target target;
  target.request.set_payload(std::string(std::stoul(option("--bytes", "100")), 'x'));
  if (const auto ca = option("--ca", ""); !ca.empty())
    target.credentials = grpc::SslCredentials({text_of(ca), {}, {}});
  const auto is = [&](const char* mode, std::size_t size) {
    return words.size() == size && words[0] == mode;
  };
  if (words.size() < 4 || !words[1].starts_with("127.")) {
    std::fputs(
        "usage: grpcbench-client [--ca FILE] [--bytes COUNT] unary|churn|count|idle "
        "127.x.x.x:PORT PID NUMBER [SECONDS]\n",
        stderr);
    return 2;
  }
  target.address = words[1];
  target.pid = std::atoi(words[2].c_str());
  const int number = std::max(1, std::atoi(words[3].c_str()));
  if (is("unary", 5) || is("churn", 5)) {
    Load load{target, words[0] == "churn"};
    return load.run(static_cast<std::size_t>(number), Seconds{std::atof(words[4].c_str())}) ? 0 : 1;
  }
  if (is("count", 4)) return count(target, number) ? 0 : 1;
  if (is("idle", 4)) return idle(target, number) ? 0 : 1;
  return 2;
}
