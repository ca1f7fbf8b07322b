#include "nodes/gateway/http/http_server.h"

#include <algorithm>
#include <vector>

#include "nodes/gateway/http/eviction.h"
#include "nodes/gateway/http/http_connection.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAcceptPause = 100ms;  // after an accept that failed: descriptors may be short
constexpr Duration kShortageCheckEvery = 50ms;
constexpr Duration kEvictionPause = 2ms;  // bounds the time that choosing victims takes
// Slow clients are evicted one per interval. If all were replaced at once, none would count as
// stalled yet when another user needs memory.
constexpr Duration kSlowEvictionEvery = 100ms;

HttpBounds effective_bounds(HttpBounds bounds, Env& env) {
  bounds.connections = std::min(bounds.connections, env.network().connections_max());
  return bounds;
}

}  // namespace

HttpServer::HttpServer(Env& env, HttpBounds bounds, Handler handler, Secure secure,
                       TrustedProxies proxies)
    : env_(env),
      bounds_(effective_bounds(bounds, env)),
      handler_(std::move(handler)),
      secure_(std::move(secure)),
      proxies_(std::move(proxies)),
      shortage_(env),
      connection_ended_(env),
      memory_(env, bounds.memory, shortage_),
      last_request_(env.random().next()) {}

Task<> HttpServer::serve(std::unique_ptr<Listener> listener) {
  co_await nursery(env_,
                   [this, &listener](Nursery& children) { return accept(children, *listener); });
}

// A client's user is known only after its connection is accepted. So some connections are accepted
// beyond the limit, and evictions then restore the limit.
Task<> HttpServer::accept(Nursery& children, Listener& listener) {
  children.spawn(relieve_shortages());
  for (;;) {
    while (connections_ > bounds_.connections + bounds_.connections / 16) {
      connection_ended_.reset();
      co_await connection_ended_.wait();
    }
    auto stream = co_await listener.accept();
    if (stream) {
      ++connections_;
      children.spawn(serve_connection(std::move(*stream)));
      continue;
    }
    if (stream.error().is(Code::kClosed)) co_return;
    env_.log().warning("http: accept failed, {}", stream.error());
    co_await env_.sleep(kAcceptPause);
  }
}

Task<> HttpServer::serve_connection(Stream stream) {
  HttpConnection connection(*this, secure_ ? secure_(std::move(stream)) : std::move(stream));
  if (open_.size() > bounds_.connections) shortage_.set();
  co_await connection.run();
}

Task<> HttpServer::relieve_shortages() {
  for (;;) {
    if (open_.size() > bounds_.connections || memory_.waiting() > 0 || memory_.overdraft() > 0)
      co_await shortage_.wait_for(kShortageCheckEvery);
    else
      co_await shortage_.wait();
    shortage_.reset();
    evict();
    co_await env_.sleep(kEvictionPause);
  }
}

void HttpServer::evict() {
  std::vector<ConnectionUsage> occupants;
  occupants.reserve(open_.size());
  for (const HttpConnection* connection : open_)
    occupants.push_back(connection->connection_usage());
  crowding_ = evict_for_connections(occupants, bounds_.connections);
  evict_for_overdraft(occupants, memory_.overdraft());
  const bool slow_turn = env_.now() >= next_slow_eviction_;
  if (slow_turn) next_slow_eviction_ = env_.now() + kSlowEvictionEvery;
  for (const MemoryBudget::BlockedRequest& claim : memory_.blocked_requests()) {
    evict_for_waiter(occupants, claim, env_.now() - claim.since);
    if (slow_turn) evict_slow_for_waiter(occupants, claim);
  }
  auto occupant = occupants.begin();
  for (HttpConnection* connection : open_)
    if ((occupant++)->evicted) connection->evict();
}

}  // namespace dogfs::nodes
