// Tests a client against scripted metadata servers, over a poor link and during membership changes.
#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "core/env/run_concurrently.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/server.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

std::vector<Address> numbered_servers(int first, int last) {
  std::vector<Address> servers;
  for (int i = first; i <= last; ++i) servers.push_back({fmt::format("meta-{}", i), 7000});
  return servers;
}

// Six scripted metadata servers, and a client that initially knows only the first three.
class DistantCaller {
 public:
  explicit DistantCaller(int server_drift_ppm = 0) {
    for (const Address& address : numbered_servers(1, 6)) {
      sim::Host& host = world.add_host(address.host, {.drift_ppm = server_drift_ppm});
      host.set_main([this, address](Env& env) { return serve(env, address); });
      host.boot();
    }
    client.set_main([this](Env& env) { return run_client(env); });
    world.run_for(1s);
  }
  void link(uint64_t bytes_per_second, Duration round_trip, Duration queue) {
    world.fabric().set_link(client, {bytes_per_second, bytes_per_second, round_trip / 2, queue});
  }
  void power_off(const std::vector<Address>& servers) {
    for (const Address& server : servers) world.host(server.host).power_off();
  }
  // Makes `count` changes at once. Returns the last error.
  std::string change(size_t count, size_t bytes = 0) {
    if (!client.up()) client.boot();
    error.clear();
    wanted = count;
    request_bytes = bytes;
    for (int seconds = 0; seconds < 300 && wanted > 0; ++seconds) world.run_for(1s);
    return wanted > 0 ? "not ended" : error;
  }

  std::vector<Address> members = numbered_servers(1, 3);
  size_t leader = 0;  // an index into `members`
  SavedMembers saved;
  size_t wanted = 0;
  size_t request_bytes = 0;
  size_t reply_bytes = 0;
  Duration work{};
  int requests = 0;  // requests that reached any server; the first opens the session
  Duration took{};
  std::string error;
  sim::World world{7};
  sim::Host& client = world.add_host("client", {});

 private:
  Task<Result<rpc::Reply>> execute(Env& env, Address self) {
    ++requests;
    if (self == members[leader]) co_await env.sleep(work);
    proto::MetadataReply reply;
    if (self != members[leader]) reply.mutable_redirect()->set_address(members[leader].to_string());
    reply.set_body(proto::encode_response(metadata::ClientRegistered{.client = ClientId(1)}));
    co_return rpc::Reply{rpc::serialize(reply), Buffer::take(std::string(reply_bytes, 'r'))};
  }
  Task<Result<rpc::Reply>> find_leader(Address self) {
    proto::FindLeaderReply reply;
    reply.set_leader(members[leader].to_string());
    reply.set_leads(self == members[leader]);
    reply.set_reaches(true);
    for (const Address& member : members) reply.add_members(member.to_string());
    co_return rpc::Reply{rpc::serialize(reply), {}};
  }
  Task<> serve(Env& env, Address self) {
    rpc::Server server(env, {.cluster = ClusterId(1)});
    server.set_leads([&] { return self == members[leader]; });
    for (const auto method : {rpc::Method::kMetadataExecute, rpc::Method::kRelay})
      server.handle(method, [&](const rpc::Call&) { return execute(env, self); });
    server.handle(rpc::Method::kFindLeader, [&](const rpc::Call&) { return find_leader(self); });
    co_await server.serve(std::move(*env.network().listen(self)));
  }
  Task<> change_once(Session& session) {
    const auto done =
        co_await session.execute(metadata::MakeDirectory{.path = std::string(request_bytes, 'p')});
    if (!done) error = done.error().message;
  }
  Task<> obey(Env& env, Session& session) {
    for (;; co_await env.sleep(100ms)) {
      if (wanted == 0) continue;
      const Instant begun = env.now();
      co_await run_concurrently(env, wanted, wanted, [&](size_t) { return change_once(session); });
      took = env.now() - begun;
      wanted = 0;
    }
  }
  Task<> run_client(Env& env) {
    rpc::Client rpc(env, {});
    const std::vector<Address> given = numbered_servers(1, 3);
    MetadataCalls calls(env, rpc,
                        {.servers = given,
                         .refused_limit = 1500ms,
                         .members = std::make_shared<KnownMembers>(given, saved)});
    Session session(env, calls, 10s, std::nullopt);
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(calls.run());
      return obey(env, session);
    });
  }
};

TEST_CASE("the first request follows the handshake at once, whichever server leads") {
  for (size_t leader = 0; leader < 3; ++leader) {
    DistantCaller scene;
    scene.leader = leader;
    scene.link(0, 80ms, 100ms);
    CHECK_EQ(scene.change(1), "");
    CHECK_EQ(scene.requests, 2);
    CHECK_LT(to_ms(scene.took), 5 * 80);  // four round trips: TCP, handshake, session, change
  }
}

TEST_CASE("at 2 Mbit/s, long and queued requests neither fail nor are sent twice") {
  for (const Duration round_trip : {10ms, 600ms}) {
    for (const Duration queue : {100ms, 1000ms}) {
      CAPTURE(to_ms(round_trip));
      CAPTURE(to_ms(queue));
      DistantCaller scene;
      scene.link(250'000, round_trip, queue);
      CHECK_EQ(scene.change(1, 500'000), "");
      CHECK_EQ(std::exchange(scene.requests, 0), 2);
      CHECK_EQ(scene.change(130, 60'000), "");
      CHECK_EQ(std::exchange(scene.requests, 0), 130);
      CHECK_EQ(scene.change(1000, 4000), "");
      CHECK_EQ(std::exchange(scene.requests, 0), 1000);
      scene.reply_bytes = 1'000'000;
      CHECK_EQ(scene.change(4), "");
      CHECK_EQ(scene.requests, 4);
    }
  }
}

TEST_CASE("a leader that needs longer than an attempt gets more time from then on") {
  for (const int drift_ppm : {0, -10'000, 10'000}) {
    CAPTURE(drift_ppm);
    DistantCaller scene(drift_ppm);
    scene.work = 4500ms;
    int failed = 0;  // failures while the timeout of an attempt grows
    while (failed <= 2 && !scene.change(1).empty()) ++failed;
    CHECK_LE(failed, 2);
    scene.requests = 0;
    CHECK_EQ(scene.change(1), "");
    CHECK_EQ(scene.requests, 1);
  }
}

TEST_CASE("a slow name server delays requests, and a dead name server is named") {
  for (const bool down : {false, true}) {
    DistantCaller scene;
    scene.link(0, 80ms, 100ms);  // so that no follower answers a round trip before the leader
    scene.world.fabric().set_name_service(scene.client, {.delay = 12s, .down = down});
    const std::string error = scene.change(5);
    CHECK_MESSAGE((down ? error.contains("look-up") : error.empty()), error);
    CHECK_EQ(scene.requests, down ? 0 : 6);
    CHECK_LT(to_ms(scene.took), 15'000);
  }
}

TEST_CASE("a silent cluster is reported within the limit of the request") {
  for (const bool connected : {false, true}) {
    DistantCaller scene;
    if (connected) CHECK_EQ(scene.change(1), "");
    scene.power_off(scene.members);
    CHECK_NE(scene.change(100), "");
    CHECK_LT(to_ms(scene.took), 11'000);
  }
}

TEST_CASE("an idle client follows the members, and finds the saved members after a restart") {
  DistantCaller scene;
  scene.saved = {.cluster = ClusterId(1), .save = [&](const std::vector<Address>& members) {
                   scene.saved.servers = members;
                 }};
  CHECK_EQ(scene.change(1), "");
  scene.members = numbered_servers(4, 6);
  scene.world.run_for(5s);
  CHECK((scene.saved.servers == scene.members));
  scene.power_off(numbered_servers(1, 4));
  scene.leader = 2;
  CHECK_EQ(scene.change(1), "");
  CHECK_LT(to_ms(scene.took), 1000);
  scene.client.crash();
  CHECK_EQ(scene.change(1), "");
}

TEST_CASE("departed members are forgotten, or tried last if they were given") {
  KnownMembers known(numbered_servers(1, 2));
  known.learn(ClusterId(1), numbered_servers(2, 4), std::nullopt);
  known.learn(ClusterId(1), numbered_servers(4, 6), numbered_servers(2, 2).front());
  CHECK((known.preferred() == numbered_servers(4, 6)));
  CHECK((known.others() == numbered_servers(1, 2)));
}

TEST_CASE("a caller behind forwarded ports keeps to them") {
  KnownMembers known(numbered_servers(1, 3));
  known.learn(ClusterId(1), numbered_servers(4, 6), numbered_servers(2, 2).front());
  CHECK((known.preferred() == numbered_servers(1, 6)));
}

TEST_CASE("saved members are neither used for another cluster nor replaced by its members") {
  int saves = 0;
  KnownMembers known(numbered_servers(1, 1), {.cluster = ClusterId(1),
                                              .servers = numbered_servers(2, 3),
                                              .save = [&](const auto&) { ++saves; }});
  known.use_saved(ClusterId(2));
  CHECK(known.others().empty());
  known.learn(ClusterId(2), numbered_servers(4, 6), std::nullopt);
  CHECK_EQ(saves, 0);
}

}  // namespace
}  // namespace dogfs::nodes
