#include "core/rpc/server.h"

#include <algorithm>

#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "core/rpc/session.h"
#include "core/trust/trust.h"

namespace dogfs::rpc {
namespace {

constexpr Duration kAcceptPause = 100ms;  // after an accept that failed: descriptors may be short
constexpr size_t kTurnedAwayMax = 64;     // at the same time; more are closed without a word
constexpr size_t kUnprovenMax = 512;

class Count {
 public:
  explicit Count(size_t& count) : count_(count) { ++count_; }
  ~Count() { --count_; }
  Count(const Count&) = delete;
  Count& operator=(const Count&) = delete;

 private:
  size_t& count_;
};

}  // namespace

Server::Server(Env& env, Identity identity, Options options, ServerBounds bounds)
    : env_(env),
      identity_(std::move(identity)),
      options_(options),
      bounds_(bounds),
      queue_(env, bounds.refused_for_overload) {
  bounds_.connections = std::min(bounds.connections, env.network().connections_max());
}

Responder::~Responder() {
  if (session_) (*this)(fail(Code::kUnknown, "the server gave it up"));
}

void Responder::operator()(Result<Reply> result) {
  const auto session = std::exchange(session_, nullptr);
  CHECK(session != nullptr, "call {} was answered already", call_);
  if (*session != nullptr) (*session)->answer_directly(call_, std::move(result));
}

void Server::handle(Method method, Handler handler) {
  CHECK(!direct_handlers_.contains(method), "{} twice", method_name(method));
  CHECK(handlers_.emplace(method, std::move(handler)).second, "{} twice", method_name(method));
}

void Server::handle_directly(Method method, DirectHandler handler) {
  CHECK(!handlers_.contains(method), "{} twice", method_name(method));
  CHECK(direct_handlers_.emplace(method, std::move(handler)).second, "{} twice",
        method_name(method));
}

void Server::add_shortcut(Method method, Shortcut shortcut) {
  CHECK(handlers_.contains(method), "{} has no handler", method_name(method));
  CHECK(shortcuts_.emplace(method, std::move(shortcut)).second, "{} twice", method_name(method));
}

void Server::handle_one_way(Method method, OneWayHandler handler) {
  CHECK(one_way_handlers_.emplace(method, std::move(handler)).second, "{} twice",
        method_name(method));
}

Task<> Server::serve(std::unique_ptr<Listener> listener) {
  co_await nursery(env_,
                   [this, &listener](Nursery& children) { return accept(children, *listener); });
}

Task<> Server::accept(Nursery& children, Listener& listener) {
  children.spawn(queue_.run());
  for (;;) {
    auto stream = co_await listener.accept();
    if (stream) {
      children.spawn(serve_connection(std::move(*stream)));
      continue;
    }
    if (stream.error().is(Code::kClosed)) co_return;
    env_.log().warning("rpc: accept failed, {}", stream.error());
    co_await env_.sleep(kAcceptPause);
  }
}

Task<> Server::serve_connection(Stream stream) {
  if (connections_ >= bounds_.connections) {
    if (turned_away_ < kTurnedAwayMax) co_await turn_away(std::move(stream));
    co_return;
  }
  const Count counted(connections_);
  if (env_.trust() == nullptr) {
    Session session(*this, std::move(stream), 0);
    co_return co_await session.run();
  }
  Event over(env_);
  co_await nursery(env_, [&](Nursery& children) {
    return serve_until_evicted(children, std::move(stream), over);
  });
}

Task<> Server::serve_until_evicted(Nursery& children, Stream stream, Event& over) {
  if (!unproven_.empty() && unproven_.size() >= std::min(kUnprovenMax, bounds_.connections / 2)) {
    ++evicted_;
    unproven_.extract(unproven_.begin()).mapped()->set();
  }
  struct Leave {
    std::map<uint64_t, Event*>& unproven;
    uint64_t arrival;
    ~Leave() { unproven.erase(arrival); }
  } const leave{unproven_, ++arrivals_};
  unproven_[leave.arrival] = &over;
  children.spawn(serve_with_trust(std::move(stream), leave.arrival, over));
  co_await over.wait();
}

Task<> Server::serve_with_trust(Stream stream, uint64_t arrival, Event& over) {
  const SetAtEnd ended(over);
  const std::string from = stream.peer().to_string();
  Network::IdentitySource identity = [this] { return env_.trust()->identity(); };
  auto accepted =
      co_await within(env_, options_.silent_limit,
                      env_.network().accept_tls(std::move(stream), std::move(identity)));
  if (!accepted) {
    const bool silent = accepted.error().is(Code::kDeadline);
    ++stats_.endings[static_cast<size_t>(silent ? Reason::kSilent : Reason::kLost)];
    env_.log().debug("rpc: no handshake with {}: {}", from, accepted.error().message);
    co_return;
  }
  Session session(*this, std::move(*accepted), arrival);
  co_await session.run();
}

Task<> Server::turn_away(Stream stream) {
  const Count counted(turned_away_);
  ++stats_.endings[static_cast<size_t>(Reason::kBusy)];
  Connection connection(env_, std::move(stream), options_, stats_);
  co_await connection.turn_away(
      Ending{Reason::kBusy, fmt::format("{} connections are open", connections_)});
}

void Server::describe(Metrics& metrics) const {
  for (const auto& [method, counts] : answered_)
    metrics.add("dogfs_rpc", counts, metric_label("operation", method_name(method)));
  metrics.add("dogfs_rpc_connections", "Open connections.", connections_);
  metrics.add("dogfs_rpc_requests_in_flight", "Requests that run or wait.", calls_);
  metrics.add("dogfs_rpc_busy_total", "Requests refused for a full queue.", stats_.calls_busy);
  metrics.add("dogfs_rpc_requests_queued", "Requests that wait for the processor.", queue_.size());
  metrics.add("dogfs_rpc_overload_total", "Requests refused for overload.", queue_.refused());
  metrics.add("dogfs_rpc_shortcuts_total", "Requests answered at once, from memory.",
              shortcuts_taken_);
  metrics.add("dogfs_rpc_denied_total", "Requests refused for the caller's role.", denied_);
  metrics.add("dogfs_rpc_evicted_total", "Connections closed before they proved anything.",
              evicted_);
  metrics.add("dogfs_rpc_received_bytes_total", "Bytes from callers.", stats_.bytes_received);
  metrics.add("dogfs_rpc_sent_bytes_total", "Bytes to callers.", stats_.bytes_sent);
  metrics.add("dogfs_rpc_stored_bytes_total", "Bytes sent from files, for the caller to verify.",
              stats_.stored_bytes);
  metrics.add("dogfs_rpc_padded_replies_total",
              "Replies whose bytes left the memory before they were sent.", stats_.padded_replies);
}

}  // namespace dogfs::rpc
