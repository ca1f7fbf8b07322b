// A metadata server whose directory belongs to no cluster: which cluster it joins, and when it
// bootstraps a new one.
#include "nodes/metadata/membership/cluster_discovery.h"

#include "tests/nodes/metadata/group_stage.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// The options of a server that starts with its bootstrap command and an empty directory.
DiscoveryOptions bootstrap_server_options(uint32_t number) {
  return {.node = NodeId(number),
          .listen = address_of(number),
          .advertise = address_of(number),
          .others = {},
          .founds = true,
          .cluster = {}};
}

Task<> enter(Env& env, DiscoveryOptions options, std::optional<Result<DiscoveryResult>>& outcome) {
  outcome = co_await find_entry(env, std::move(options));
}

// A machine that only runs the step of finding or bootstrapping a cluster.
struct BootstrapServer {
  BootstrapServer(sim::Host& machine, DiscoveryOptions options) : host(machine) {
    host.set_main(
        [this, options = std::move(options)](Env& env) { return enter(env, options, outcome); });
    host.boot();
  }
  sim::Host& host;
  std::optional<Result<DiscoveryResult>> outcome;
};

Task<> a_founder_lost_its_directory(Stage& stage) {
  co_await stage.settled({1, 2, 3});
  co_await stage.must_work("/before");
  stage.server(1).lose_disk();
  const BootstrapServer first(stage.server(1), bootstrap_server_options(1));
  while (!first.outcome) co_await stage.env->sleep(100ms);
  REQUIRE(first.outcome->has_value());
  const DiscoveryResult& entry = **first.outcome;
  CHECK_EQ(entry.cluster, kCluster);
  CHECK(!entry.founds);
  CHECK((std::set(entry.others.begin(), entry.others.end()) ==
         std::set{address_of(2), address_of(3)}));
  // Repeats the test with no leader left to contact the server.
  stage.server(1).power_off();
  stage.server(3).power_off();
  const BootstrapServer again(stage.server(1), bootstrap_server_options(1));
  while (!again.outcome) co_await stage.env->sleep(100ms);
  CHECK((again.outcome->has_value() && !(*again.outcome)->founds));
  stage.server(1).power_off();
  for (const uint32_t number : {1, 3}) stage.start(number);
  co_await stage.replaced(1);
}

TEST_CASE("a founder with an empty directory whose group looks for it founds nothing and joins") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    Stage(seed).play(a_founder_lost_its_directory);
  }
}

TEST_CASE("a founder that nobody knows founds a cluster, under the id that was named") {
  for (const ClusterId named : {ClusterId(), ClusterId(7)}) {
    sim::World world(1);
    DiscoveryOptions options = bootstrap_server_options(1);
    options.cluster = named;
    const BootstrapServer first(world.add_host(name_of(1), {}), options);
    world.run_for(2s);
    CHECK(!first.outcome);
    world.run_for(4s);
    REQUIRE((first.outcome && first.outcome->has_value()));
    CHECK((*first.outcome)->founds);
    CHECK(bool((*first.outcome)->cluster));
    if (named) CHECK_EQ((*first.outcome)->cluster, named);
  }
}

Task<> seek(Env& env, rpc::Client& client, rpc::Method method) {
  for (;;) {
    if (method == rpc::Method::kRaftMessages)
      client.send(address_of(1), method, Buffer());
    else
      (void)co_await client.call(address_of(1), method, Buffer(), 1s);
    co_await env.sleep(500ms);
  }
}

// Imitates a server of an existing cluster that keeps calling its metadata server's address.
Task<> look_for_metadata(Env& env, rpc::Method method) {
  rpc::Client client(
      env, {.cluster = kCluster, .node = NodeId(2000), .store = StoreId(5), .credentials = {}});
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return seek(env, client, method);
  });
}

TEST_CASE("a founder that servers of a cluster look for refuses, unless it is founded for them") {
  for (const auto method : {rpc::Method::kHeartbeat, rpc::Method::kRaftMessages}) {
    for (const ClusterId named : {ClusterId(), ClusterId(7), kCluster}) {
      sim::World world(1);
      sim::Host& seeker = world.add_host("seeker", {});
      seeker.set_main([method](Env& env) { return look_for_metadata(env, method); });
      seeker.boot();
      DiscoveryOptions options = bootstrap_server_options(1);
      options.cluster = named;
      const BootstrapServer first(world.add_host(name_of(1), {}), options);
      world.run_for(10s);
      REQUIRE(first.outcome);
      const bool for_them = method == rpc::Method::kHeartbeat && named == kCluster;
      CHECK_EQ(first.outcome->has_value(), for_them);
      if (!for_them) CHECK_EQ(first.outcome->error().code, Code::kExists);
    }
  }
}

DiscoveryOptions joiner(uint32_t number) {
  DiscoveryOptions options = bootstrap_server_options(number);
  options.founds = false;
  for (uint32_t other = 1; other <= kFirstServers; ++other)
    options.others.push_back(address_of(other));
  return options;
}

// The first server is told to create a cluster and starts serving; the second then finds it.
Task<> found_by_an_operator(Env& env, bool& done) {
  GroupAdmin admin(env, {address_of(1)}, {});
  co_await nursery(env, [&](Nursery& children) -> Task<> {
    children.spawn(admin.run());
    const auto plan = co_await admin.found("rep-1", kCluster);
    CHECK_MESSAGE(plan.has_value(), (plan ? "" : plan.error().message));
    while (!co_await admin.view()) co_await env.sleep(100ms);
    CHECK_EQ((co_await admin.found("", {})).error().code, Code::kExists);
    done = true;
  });
}

Task<> enter_and_serve(Env& env) {
  const auto entry = co_await find_entry(env, joiner(1));
  REQUIRE((entry && entry->founds));
  CHECK_EQ(entry->policy->text(), "rep-1");
  MetadataNodeOptions options = options_of(1, false);
  options.raft.peers.clear();
  options.raft.bootstrap = Bootstrap{StoreId(1), {{NodeId(1), StoreId(1)}}};
  co_await serve(env, std::move(options));
}

TEST_CASE("servers that are to join wait until an operator founds a cluster on one of them") {
  sim::World world(1);
  sim::Host& first = world.add_host(name_of(1), {});
  first.set_main([](Env& env) { return enter_and_serve(env); });
  first.boot();
  const BootstrapServer second(world.add_host(name_of(2), {}), joiner(2));
  world.run_for(60s);
  CHECK(!second.outcome);
  bool done = false;
  sim::Host& person = world.add_host("operator", {});
  person.set_main([&](Env& env) { return found_by_an_operator(env, done); });
  person.boot();
  world.run_for(10s);
  CHECK(done);
  REQUIRE((second.outcome && second.outcome->has_value()));
  CHECK_EQ((*second.outcome)->cluster, kCluster);
  CHECK(!(*second.outcome)->founds);
}

}  // namespace
}  // namespace dogfs::nodes
