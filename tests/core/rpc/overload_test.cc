// Tests a server with a simulated CPU that gets more requests at once than it handles in a second.
#include "core/rpc/overload.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/core/rpc/nodes.h"

#include "tests/doctest.h"

namespace dogfs::rpc::testing {
namespace {

constexpr size_t kFloodCalls = 2000;
constexpr size_t kFloodBytes = 10;

// Floods a server with requests that each take it a millisecond.
class Flood {
 public:
  Flood(Method method, NodeId caller) {
    nodes.client_identity.node = caller;
    nodes.serve([this, method](Env&, Server& server) {
      server.handle_directly(method, [this](Call call, Responder respond) {
        handled.insert(std::string(call.message.text()));
        respond(Reply{});
      });
      server.handle_directly(Method::kHeartbeat, [this](Call, Responder respond) {
        handled_before_heartbeat = handled.size();
        respond(Reply{});
      });
    });
    nodes.server_host.process()->model_processor({.event = 1us, .byte_handled = 100us});
    nodes.run_client([this, method](Env& env, Client& client) {
      return nursery(env, [this, method, &client](Nursery& calls) {
        for (size_t i = 0; i < kFloodCalls; ++i) calls.spawn(ask(client, method, i));
        return send_heartbeat(calls, client);
      });
    });
    REQUIRE(nodes.finish(20s));
  }

  static std::string message(size_t number) { return fmt::format("{:0{}}", number, kFloodBytes); }

  std::set<std::string> handled;
  size_t handled_before_heartbeat = 0;
  std::vector<std::optional<Error>> errors{kFloodCalls};
  Nodes nodes{1};

 private:
  Task<> ask(Client& client, Method method, size_t number) {
    const auto reply =
        co_await client.call(nodes.address, method, Buffer::copy(message(number)), 9s);
    if (!reply) errors[number] = reply.error();
  }
  Task<> send_heartbeat(Nursery& calls, Client& client) {
    CHECK(co_await client.call(nodes.address, Method::kHeartbeat, Buffer(), 9s));
    CHECK(co_await client.call(nodes.address, Method::kHeartbeat, Buffer(), 9s));
    co_await calls.join();
  }
};

}  // namespace

TEST_CASE("a request that waited too long is refused, and its handler never sees it") {
  const Flood flood(kEcho, NodeId());
  for (size_t i = 0; i < kFloodCalls; ++i) {
    const std::optional<Error>& error = flood.errors[i];
    CHECK_EQ(flood.handled.contains(Flood::message(i)), !error);
    CHECK((!error || is_overload(*error)));
  }
  CHECK_GT(flood.handled.size(), 150);
  CHECK_LT(flood.handled.size(), kFloodCalls / 2);
  CHECK(flood.nodes.server->is_overloaded());
  CHECK_EQ(flood.nodes.server->calls(), 0);
}

TEST_CASE("the writes of an upload wait and are not refused, and a heartbeat overtakes them") {
  const Flood flood(Method::kShardWrite, NodeId());
  CHECK_EQ(flood.handled.size(), kFloodCalls);
  CHECK_LT(flood.handled_before_heartbeat, kFloodCalls / 2);
  CHECK_FALSE(flood.nodes.server->is_overloaded());
}

TEST_CASE("the requests of another server are not refused for overload") {
  const Flood flood(Method::kShardRead, NodeId(7));
  CHECK_EQ(flood.handled.size(), kFloodCalls);
}

TEST_CASE("an unknown outcome is no refusal for overload, whatever it quotes") {
  CHECK(is_overload(overload_refusal().in("meta-1")));
  CHECK_FALSE(is_overload({Code::kUnknown, overload_refusal().message}));
}

}  // namespace dogfs::rpc::testing
