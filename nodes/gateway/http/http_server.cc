#include "nodes/gateway/http/http_server.h"

#include <algorithm>

#include "nodes/gateway/http/http_connection.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAcceptPause = 100ms;  // after an accept that failed: descriptors may be short

HttpBounds bounded(HttpBounds bounds, Env& env) {
  bounds.connections = std::min(bounds.connections, env.network().connections_max());
  return bounds;
}

}  // namespace

HttpServer::HttpServer(Env& env, HttpBounds bounds, Handler handler, Secure secure)
    : env_(env),
      bounds_(bounded(bounds, env)),
      handler_(std::move(handler)),
      secure_(std::move(secure)),
      memory_(env, bounds.memory),
      last_request_(env.random().next()) {}

Task<> HttpServer::serve(std::unique_ptr<Listener> listener) {
  co_await nursery(env_,
                   [this, &listener](Nursery& children) { return accept(children, *listener); });
}

// Who comes when all places are taken waits at the listener.
Task<> HttpServer::accept(Nursery& children, Listener& listener) {
  children.spawn(evict_slow_clients());
  for (;;) {
    if (connections_ >= bounds_.connections) {
      co_await env_.sleep(kAcceptPause);
      continue;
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
  struct Place {
    explicit Place(size_t& c) : count(c) {}
    ~Place() { --count; }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    size_t& count;
  };
  const Place place(connections_);
  HttpConnection connection(*this, secure_ ? secure_(std::move(stream)) : std::move(stream));
  co_await connection.run();
}

// Only while others wait for what they hold: a place, or memory.
Task<> HttpServer::evict_slow_clients() {
  for (;;) {
    co_await env_.sleep(500ms);
    size_t places = connections_ >= bounds_.connections ? connections_ / 8 + 1 : 0;
    size_t shares = memory_.waiting();
    for (HttpConnection* connection : open_) {
      size_t& wanted = shares > 0 && connection->holds_memory() ? shares : places;
      if (wanted == 0 || !connection->is_slow()) continue;
      connection->close();
      --wanted;
      ++totals_.evicted;
    }
  }
}

void HttpServer::describe(Metrics& metrics) const {
  metrics.add("dogfs_http_connections", "Open connections.", connections_);
  metrics.add("dogfs_http_received_bytes_total", "Bytes of bodies of requests.",
              totals_.received_bytes);
  metrics.add("dogfs_http_sent_bytes_total", "Bytes of bodies of answers.", totals_.sent_bytes);
  metrics.add("dogfs_http_evicted_total", "Slow clients that had to make room.", totals_.evicted);
  metrics.add("dogfs_http_reserved_bytes", "Memory that requests have reserved.", memory_.used());
  metrics.add("dogfs_http_queued_requests", "Requests that wait for memory.", memory_.waiting());
}

}  // namespace dogfs::nodes
