
#include "nodes/gateway/http/http_server.h"

#include <boost/asio/write.hpp>

#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// A server that reads bodies, and clients that send a text and then nothing more.
struct HttpStage {
  explicit HttpStage(HttpBounds bounds) {
    sim::Host& host = world.add_host("server", {});
    host.set_main([this, bounds](Env& env) { return serve(env, bounds); });
    host.boot();
    world.run_for(1s);
  }

  Task<> serve(Env& env, HttpBounds bounds) {
    HttpServer server(env, bounds, [this](HttpExchange& exchange) { return handle(exchange); });
    co_await server.serve(env.network().listen({"server", 80}).value());
  }
  Task<> handle(HttpExchange& exchange) {
    const bool large = exchange.request().path == "/large";
    if (large && !co_await exchange.reserve(kUploadMemory)) co_return;
    if (co_await exchange.read(limits::kMiB)) ++served;
  }
  static Task<> send_and_stall(Env& env, std::string text) {
    Stream stream = (co_await env.network().connect({"server", 80})).value();
    co_await asio::async_write(stream, asio::buffer(text), asio::use_awaitable);
    co_await env.sleep(1h);
  }
  void client(const std::string& text) {
    sim::Host& host = world.add_host(fmt::format("client-{}", world.hosts().size()), {});
    host.set_main([text](Env& env) { return send_and_stall(env, text); });
    host.boot();
    world.run_for(300ms);
  }

  int served = 0;
  sim::World world{1};
};

TEST_CASE("clients that never end their headers give their places to others") {
  HttpStage stage({.connections = 2});
  for (int i = 0; i < 2; ++i) stage.client("GET / HT");
  stage.client("GET / HTTP/1.1\r\n\r\n");
  CHECK_EQ(stage.served, 0);
  stage.world.run_for(7s);
  CHECK_EQ(stage.served, 1);
}

TEST_CASE("a stalled upload gives its memory to one that waits, and small requests pass both") {
  HttpStage stage({.memory = kUploadMemory * 3 / 2});
  stage.client("PUT / HTTP/1.1\r\ncontent-length: 100000000\r\n\r\nx");
  stage.client("GET /large HTTP/1.1\r\n\r\n");
  CHECK_EQ(stage.served, 0);
  stage.client("PUT / HTTP/1.1\r\ncontent-length: 1\r\n\r\nx");
  CHECK_EQ(stage.served, 1);
  stage.world.run_for(7s);
  CHECK_EQ(stage.served, 2);
}

}  // namespace

}  // namespace dogfs::nodes
