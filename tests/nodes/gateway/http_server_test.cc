// The HTTP server shares memory and connections out by user.
#include "nodes/gateway/http/http_server.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>

#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// Builds the head of a PUT. Its header `user` identifies the caller, in place of a signature.
std::string http_head(std::string_view path, std::string_view user, uint64_t length = 0) {
  return fmt::format("PUT {} HTTP/1.1\r\nhost: h\r\nuser: {}\r\ncontent-length: {}\r\n\r\n", path,
                     user, length);
}

// A server, and clients that send a text and then neither send nor read.
struct HttpFixture {
  explicit HttpFixture(HttpBounds bounds) {
    sim::Host& host = world.add_host("server", {});
    host.set_main([this, bounds](Env& env) { return serve(env, bounds); });
    host.boot();
    world.run_for(1s);
  }

  Task<> serve(Env& env, HttpBounds bounds) {
    HttpServer running(env, bounds,
                       [this, &env](HttpExchange& exchange) { return handle(env, exchange); });
    server = &running;
    co_await running.serve(env.network().listen({"server", 80}).value());
  }

  Task<> handle(Env& env, HttpExchange& exchange) {
    const HttpRequest& request = exchange.request();
    const std::string user = request.note->user = request.headers.get("user");
    if (request.path == "/download") co_return co_await download(exchange);
    if (request.path == "/string") co_return co_await answer_string(exchange);
    if (request.path == "/huge" && !co_await exchange.reserve(12 * kUploadMemory)) co_return;
    if (request.path == "/grow") {
      if (!co_await exchange.reserve(limits::kMiB)) co_return;
      co_await env.sleep(200ms);
    }
    if (request.path != "/" && !co_await exchange.reserve(kUploadMemory)) co_return;
    if (!co_await exchange.read(limits::kMiB)) co_return;
    ++served[user];
    most_running = std::max(most_running, ++running_now);
    co_await env.sleep(request.path == "/" ? 0ms : 1000ms);
    --running_now;
    std::ignore = co_await exchange.answer({}, "");
  }

  Task<> download(HttpExchange& exchange) const {
    if (!co_await exchange.reserve(kDownloadMemory)) co_return;
    if (!co_await exchange.begin({}, limits::kGiB)) co_return;
    while (co_await exchange.write(piece)) {
    }
  }

  Task<> answer_string(HttpExchange& exchange) {
    ++strings_held;
    std::ignore = co_await exchange.answer({}, std::string(limits::kMiB, 'x'));
    --strings_held;
  }

  static Task<> send_and_stall(Env& env, std::string text, int count) {
    std::vector<Stream> streams;
    while (std::ssize(streams) < count) {
      auto stream = co_await env.network().connect({"server", 80});
      if (!stream) continue;
      streams.push_back(*std::move(stream));
      co_await asio::async_write(streams.back(), asio::buffer(text),
                                 asio::as_tuple(asio::use_awaitable));
    }
    co_await env.sleep(1h);
  }

  void clients(const std::string& text, int count, Duration then) {
    sim::Host& host = world.add_host(fmt::format("client-{}", world.hosts().size()), {});
    host.set_main([text, count](Env& env) { return send_and_stall(env, text, count); });
    host.boot();
    world.run_for(then);
  }

  const Buffer piece = Buffer::take(std::string(limits::kMiB, 'x'));
  const HttpServer* server = nullptr;
  std::map<std::string, int> served;
  int running_now = 0;
  int most_running = 0;
  int strings_held = 0;
  sim::World world{1};
};

TEST_CASE("990 stalled requests of one user do not delay another, even at the connection limit") {
  const std::vector<std::string> stalls = {http_head("/", "greedy", limits::kGiB) + 'x',
                                           http_head("/", "greedy", limits::kMiB) + 'x',
                                           http_head("/download", "greedy"),
                                           http_head("/", "greedy"),
                                           http_head("/", "", limits::kGiB) + 'x',
                                           "GET / HT",
                                           ""};
  for (const std::string& stall : stalls) {
    CAPTURE(stall);
    HttpFixture stage({.connections = 990});
    stage.clients(stall, 990, 3s);
    for (int round = 1; round <= 12; ++round) {
      stage.clients(http_head("/large", "other"), 4, 50ms);
      stage.clients(http_head("/", "other", 1) + 'x', 10, 50ms);
      REQUIRE_EQ(stage.served["other"], 14 * round);
      stage.world.run_for(1200ms);
    }
  }
}

TEST_CASE("a claim for most of the budget does not block the transfers of another user") {
  HttpFixture stage({});
  stage.clients(http_head("/large", "other"), 3, 50ms);
  stage.clients(http_head("/huge", "greedy"), 10, 50ms);
  stage.clients(http_head("/large", "other"), 3, 50ms);
  CHECK_EQ(stage.served["other"], 6);
}

TEST_CASE("a lone user fills the budget, and loses no request that keeps up") {
  HttpFixture stage({});
  stage.clients(http_head("/large", "lone"), 100, 15s);
  CHECK_EQ(stage.most_running, 12);
  CHECK_EQ(stage.served["lone"], 100);
  CHECK_EQ(stage.server->totals().evicted, 0);
}

TEST_CASE("shares that grow stay within the budget, and do not wait for each other") {
  HttpFixture stage({.memory = 3 * kUploadMemory});
  stage.clients(http_head("/grow", "lone"), 15, 18s);
  CHECK_LE(stage.most_running, 3);
  CHECK_EQ(stage.served["lone"], 15);
}

TEST_CASE("answers that nobody reads count against the budget") {
  HttpFixture stage({.memory = 16 * limits::kMiB});
  stage.clients(http_head("/string", "greedy"), 100, 1s);
  CHECK_EQ(stage.strings_held, 16);
}

TEST_CASE("the queue of a heavy user does not evict the paused upload of a light user") {
  HttpFixture stage({});
  stage.clients(http_head("/", "light", limits::kGiB) + 'x', 1, 1s);
  stage.clients(http_head("/large", "heavy"), 150, 18s);
  CHECK_EQ(stage.served["heavy"], 150);
  CHECK_EQ(stage.server->totals().evicted, 0);
}

TEST_CASE("a stalled upload gives its memory to its user's next, and small requests pass both") {
  HttpFixture stage({.memory = kUploadMemory * 3 / 2});
  stage.clients(http_head("/", "lone", limits::kGiB) + 'x', 1, 300ms);
  stage.clients(http_head("/large", "lone"), 1, 300ms);
  CHECK_EQ(stage.served["lone"], 0);
  stage.clients(http_head("/", "lone", 1) + 'x', 1, 300ms);
  CHECK_EQ(stage.served["lone"], 1);
  stage.world.run_for(7s);
  CHECK_EQ(stage.served["lone"], 2);
}

TEST_CASE("clients that never end their headers give their connections to others") {
  HttpFixture stage({.connections = 2});
  stage.clients("GET / HT", 6, 100ms);
  stage.clients(http_head("/", "other"), 1, 3s);
  CHECK_EQ(stage.served["other"], 1);
}

}  // namespace
}  // namespace dogfs::nodes
