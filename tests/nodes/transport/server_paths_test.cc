// Tests when a caller switches to a relay and back, with two scripted metadata servers.
#include "nodes/transport/relay/server_paths.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/nursery.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/echo.h"
#include "core/rpc/relay.h"
#include "core/rpc/server.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// The callers of one process read from "leader" every 50 ms. "follower" answers in its place.
class RelayRouteFixture {
 public:
  explicit RelayRouteFixture(bool knows_relays = true, int callers = 8)
      : knows_relays_(knows_relays), callers_(callers) {
    leader.set_main([this](Env& env) { return serve(env, "leader"); });
    follower.set_main([this](Env& env) { return serve(env, "follower"); });
    client.set_main([this](Env& env) { return call(env); });
    for (sim::Host* host : {&leader, &follower, &client}) host->boot();
    world.run_for(2s);
  }
  // Resets the counters, and runs the simulation for `time`.
  void run_for(Duration time) {
    asked.clear();
    failed = 0;
    longest = {};
    world.run_for(time);
  }
  // Makes the replies long. Those from `servers` share a link of 25 KB/s to the client.
  void narrow_replies(const std::vector<sim::Host*>& servers, Duration queue = sim::kUsualQueue) {
    reply_bytes = 64'000;
    const auto link = std::make_shared<sim::Bottleneck>(
        sim::Bottleneck{.bytes_per_second = 25'000, .queue = queue});
    for (const sim::Host* server : servers)
      world.fabric().set_trouble(*server, client, {.bottlenecks = {link}});
  }

  std::map<std::string, int> asked;  // request counts, by keys like "leader metadata_query"
  int failed = 0;
  Duration longest{};
  Duration work{};  // the server's processing time for each query
  size_t reply_bytes = 0;
  sim::World world{3};
  sim::Host& leader = world.add_host("leader", {});
  sim::Host& follower = world.add_host("follower", {});
  sim::Host& client = world.add_host("client", {});

 private:
  Task<Result<rpc::Reply>> answer(Env& env, std::string name, rpc::Method method) {
    ++asked[fmt::format("{} {}", name, rpc::method_name(method))];
    if (method != rpc::Method::kFindLeader) co_await env.sleep(work);
    if (method != rpc::Method::kFindLeader && reply_bytes > 0)
      co_return rpc::Reply{Buffer::take(std::string(reply_bytes, 'x')), {}};
    proto::FindLeaderReply reply;
    reply.set_reaches(name == "follower");
    co_return rpc::wrap_outcome(rpc::Reply{rpc::serialize(reply), {}});
  }
  Task<> serve(Env& env, std::string name) {
    rpc::Server server(env, {});
    for (const auto method :
         {rpc::Method::kMetadataQuery, rpc::Method::kFindLeader, rpc::Method::kRelay})
      if (knows_relays_ || method == rpc::Method::kMetadataQuery)
        server.handle(method, [this, &env, name](const rpc::Call& call) {
          return answer(env, name, call.method);
        });
    rpc::serve_echo(server);
    co_await server.serve(std::move(*env.network().listen({name, 7000})));
  }
  Task<> keep_reading(Env& env, ServerPaths& ways) {
    for (;; co_await env.sleep(50ms)) {
      const Instant begun = env.now();
      const auto reply = co_await ways.read({.to = {"leader", 7000},
                                             .method = rpc::Method::kMetadataQuery,
                                             .message = {},
                                             .limit = 2s});
      failed += reply ? 0 : 1;
      longest = std::max(longest, env.now() - begun);
    }
  }
  Task<> call(Env& env) {
    rpc::Client rpc(env, {});
    ServerPaths ways(
        env, rpc, [] { return std::vector<Address>{{"leader", 7000}, {"follower", 7000}}; }, 0);
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(rpc.run());
      for (int i = 0; i < callers_; ++i) children.spawn(keep_reading(env, ways));
      return children.join();
    });
  }

  bool knows_relays_;
  int callers_;
};

TEST_CASE("a calm caller sends nothing but its requests") {
  RelayRouteFixture scene;
  scene.run_for(5s);
  CHECK_EQ(scene.asked.size(), 1u);
  CHECK_GT(scene.asked["leader metadata_query"], 0);
}

TEST_CASE("callers share one inquiry, stay with the relay during a cut, and then return") {
  for (const bool outwards : {false, true}) {
    RelayRouteFixture scene;
    scene.world.fabric().block(outwards ? scene.client : scene.leader,
                               outwards ? scene.leader : scene.client);
    scene.run_for(1s);
    CHECK_EQ(scene.failed, 0);
    CHECK(scene.longest < 300ms);
    CHECK_EQ(scene.asked["follower find_leader"], 1);
    scene.run_for(15s);
    CHECK_EQ(scene.failed, 0);
    CHECK(scene.longest < 10ms);
    scene.world.fabric().heal();
    scene.run_for(8s);
    CHECK_EQ(scene.failed, 0);
    scene.run_for(1s);
    CHECK_EQ(scene.asked["follower relay"], 0);
    CHECK_GT(scene.asked["leader metadata_query"], 0);
  }
}

TEST_CASE("a request that takes long is neither given up nor relayed") {
  RelayRouteFixture scene;
  scene.work = 1500ms;
  scene.run_for(5s);
  CHECK_EQ(scene.failed, 0);
  CHECK_EQ(scene.asked["follower find_leader"] + scene.asked["follower relay"], 0);
}

TEST_CASE("long replies leave a narrow route, and quick pings do not bring them back") {
  for (const int callers : {1, 8}) {
    RelayRouteFixture scene(true, callers);
    scene.narrow_replies({&scene.leader});
    scene.run_for(2s);
    CHECK(scene.longest < 600ms);
    scene.run_for(30s);
    CHECK(scene.longest < 20ms);
    scene.work = 700ms;
    scene.run_for(10s);
    CHECK_EQ(scene.asked["leader metadata_query"], 0);
    scene.work = {};
    scene.world.fabric().set_trouble(scene.leader, scene.client, {});
    scene.run_for(25s);
    scene.run_for(1s);
    CHECK_EQ(scene.asked["follower relay"], 0);
  }
}

TEST_CASE("a caller returns to a narrow route when its relay is cut off") {
  RelayRouteFixture scene(true, 1);
  scene.narrow_replies({&scene.leader});
  scene.run_for(10s);
  scene.reply_bytes = 0;
  scene.world.fabric().block(scene.client, scene.follower);
  scene.run_for(3s);
  CHECK_EQ(scene.failed, 0);
  CHECK(scene.longest < 500ms);
}

TEST_CASE("a caller whose own link is narrow gets no reply twice") {
  for (const Duration queue : {Duration(1ms), Duration(100ms), Duration(2s)}) {
    RelayRouteFixture scene(true, 1);
    scene.narrow_replies({&scene.leader, &scene.follower}, queue);
    scene.run_for(60s);
    CHECK_EQ(scene.failed, 0);
    CHECK_EQ(scene.asked["follower relay"], 0);
    CHECK_GE(scene.asked["leader metadata_query"], 20);  // the link carries 22 replies
  }
}

TEST_CASE("among servers that know no relays, a caller waits for its limit") {
  RelayRouteFixture scene(false);
  scene.work = 1500ms;
  scene.run_for(5s);
  CHECK_EQ(scene.failed, 0);
  scene.world.fabric().block(scene.client, scene.leader);
  scene.run_for(5s);
  CHECK_GT(scene.failed, 0);
  CHECK(scene.longest >= 2s);
}

}  // namespace
}  // namespace dogfs::nodes
