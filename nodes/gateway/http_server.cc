#include "nodes/gateway/http_server.h"

#include <algorithm>

#include "nodes/gateway/http_connection.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAcceptPause = 100ms;  // after an accept that failed: descriptors may be short

HttpBounds bounded(HttpBounds bounds, Env& env) {
  bounds.connections = std::min(bounds.connections, env.network().connections_max());
  return bounds;
}

}  // namespace

HttpServer::HttpServer(Env& env, HttpBounds bounds, Handler handler)
    : env_(env), bounds_(bounded(bounds, env)), handler_(std::move(handler)) {}

Task<> HttpServer::serve(std::unique_ptr<Listener> listener) {
  co_await nursery(env_,
                   [this, &listener](Nursery& children) { return accept(children, *listener); });
}

// Who comes when all places are taken waits at the listener.
Task<> HttpServer::accept(Nursery& children, Listener& listener) {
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
  HttpConnection connection(env_, std::move(stream), bounds_, handler_, requests_);
  co_await connection.run();
}

}  // namespace dogfs::nodes
