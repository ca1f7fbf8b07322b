// The gateway's HTTP server and clients drop an unresponsive peer, but never a moving transfer.
#include "core/oidc/discovery.h"
#include "nodes/gateway/http/http_server.h"
#include "nodes/gateway/import/s3_client.h"
#include "nodes/gateway/sso/provider_client.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// A server with memory for one upload, and a client with 16 kB/s and a name server that takes 25 s.
struct LowBandwidthLink {
  static constexpr size_t kAnswerBytes = 250'000;

  LowBandwidthLink() {
    server.set_main([this](Env& env) { return serve(env); });
    server.boot();
    world.fabric().set_link(
        client, {.up_bytes_per_second = 16'000, .down_bytes_per_second = 16'000, .queue = 1s});
    world.fabric().set_name_service(client, {.delay = 25s});
  }

  Task<> serve(Env& env) {
    HttpServer running(env, {.memory = kUploadMemory * 3 / 2},
                       [this](HttpExchange& exchange) { return handle(exchange); });
    co_await running.serve(env.network().listen({"server", 80}).value());
  }

  Task<> handle(HttpExchange& exchange) {
    exchange.request().note->user = "user";
    if (exchange.request().path == "/refused" || !co_await exchange.reserve(kUploadMemory)) {
      std::ignore = co_await exchange.answer({.status = 503, .headers = {}}, "");
      co_return;
    }
    if (const auto body = co_await exchange.read(limits::kMiB)) received += body->size();
    std::ignore = co_await exchange.answer({}, std::string(kAnswerBytes, 'x'));
  }

  Task<> put(Env& env, std::string path, size_t bytes, Duration delay = {}) {
    co_await env.sleep(delay);
    S3Client http(env, {.address = {"server", 80}, .key = {}}, 22s, limits::kMiB);
    const auto answer = co_await http.ask(
        {.method = "PUT", .path = path, .body = Buffer::take(std::string(bytes, 'x'))});
    outcomes[path] = answer ? std::to_string(answer->status) : answer.error().message;
  }

  Task<> fetch_keys(Env& env) {
    ProviderClient provider(env, {});
    oidc::ProviderRequest request;
    request.url.host = request.url.authority = "server";
    request.url.port = 80;
    request.url.https = false;
    request.url.target = "/keys";
    const auto body = co_await provider.fetch(request);
    outcomes["/keys"] = body ? std::to_string(body->size()) : body.error().message;
  }

  void run(std::function<Task<>(Env&)> main, Duration time = 3min) {
    client.set_main(std::move(main));
    client.boot();
    world.run_for(time);
  }

  std::map<std::string, std::string> outcomes;  // by path
  size_t received = 0;
  sim::World world{1};
  sim::Host& server = world.add_host("server", {});
  sim::Host& client = world.add_host("client", {});
};

TEST_CASE("a slow upload outlasts its client's limit, and its user's next request waits for it") {
  LowBandwidthLink line;
  line.run([&](Env& env) {
    return nursery(env, [&](Nursery& children) {
      children.spawn(line.put(env, "/next", 0, 35s));
      return line.put(env, "/first", limits::kMiB);
    });
  });
  CHECK_EQ(line.outcomes["/first"], "200");
  CHECK_EQ(line.received, limits::kMiB);
}

TEST_CASE("a request is given up when its line falls silent") {
  LowBandwidthLink line;
  line.run([&](Env& env) { return line.put(env, "/cut", limits::kMiB); }, 40s);
  line.world.fabric().block(line.client, line.server);
  line.world.run_for(25s);
  CHECK(line.outcomes["/cut"].contains("was silent for 22 s"));
}

TEST_CASE("a client that sends its whole body slowly still learns why it is refused") {
  LowBandwidthLink line;
  line.run([&](Env& env) { return line.put(env, "/refused", 250'000); });
  CHECK_EQ(line.outcomes["/refused"], "503");
}

TEST_CASE("a slow name server and a narrow line only delay the identity provider's answer") {
  LowBandwidthLink line;
  line.run([&](Env& env) { return line.fetch_keys(env); });
  CHECK_EQ(line.outcomes["/keys"], std::to_string(LowBandwidthLink::kAnswerBytes));
}

}  // namespace
}  // namespace dogfs::nodes
