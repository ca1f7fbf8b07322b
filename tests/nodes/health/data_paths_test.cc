// Tests that the status, the leader and gateways detect faulty network paths, in simulated time.
#include <algorithm>
#include <optional>

#include "nodes/gateway/gateway.h"
#include "nodes/gateway/import/s3_client.h"
#include "nodes/health/examination.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/world/fabric.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

constexpr sim::HostLink kWorstLine{
    .up_bytes_per_second = 250'000, .down_bytes_per_second = 250'000, .latency = 250ms};

// Three metadata servers, six chunk servers, and an operator's machine.
struct PathFixture {
  PathFixture() {
    cluster.start();
    world.run_for(8s);
  }
  ~PathFixture() {
    for (const auto& host : world.hosts()) host->destroy();
  }

  void at_desk(sim::OperatorWork work) {
    if (desk.up()) desk.crash();
    desk.set_main([this, work](Env& env) {
      return sim::run_as_operator(env, cluster.client_options(), work);
    });
    desk.boot();
    const Instant end = world.now() + 3min;
    const auto runs = [this] { return desk.process() != nullptr && !desk.process()->ended(); };
    while (runs() && world.now() < end) world.run_for(100ms);
    REQUIRE_FALSE(runs());
  }

  static Task<> ask_status(sim::OperatorClients at, std::string& text) {
    const auto health = co_await examine_health(at.env, at.client, at.admin);
    if (!health) text = health.error().message;
    if (!health) co_return;
    for (const Finding& finding : health->findings)
      if (finding.code != "BLOCKS_UNCHECKED")
        text += fmt::format("{}: {}\n", finding.code, finding.what);
  }
  // Returns the findings of the cluster's status, or the error.
  doctest::String status() {
    std::string text;
    at_desk([&text](sim::OperatorClients at) { return ask_status(at, text); });
    return text.c_str();
  }

  void drop_large(const sim::Host& host, bool inward) {
    for (const auto& peer : world.hosts())
      if (peer.get() != &host)
        world.fabric().set_trouble(inward ? *peer : host, inward ? host : *peer,
                                   {.packet_bytes_max = 1400});
  }

  Task<> serve(Env& env, std::string name) {
    GatewayOptions options;
    options.listen = {std::move(name), 80};
    options.client = cluster.client_options();
    options.s3.keys = {{.id = "ROOT", .secret = std::string(40, 's')}};
    Gateway node(env, std::move(options));
    std::ignore = co_await node.run();
  }
  sim::Host& add_gateway(const std::string& name) {
    sim::Host& host = world.add_host(name, {});
    host.set_main([this, name](Env& env) { return serve(env, name); });
    host.boot();
    return host;
  }
  void cut_off(const sim::Host& host) {
    for (const sim::Host* server : cluster.chunk()) world.fabric().block(host, *server);
  }

  static Task<> ask_ready(Env& env, std::string host, int& code) {
    S3Client http(env, {.address = {std::move(host), 80}, .key = {}}, 30s, limits::kMiB);
    if (const auto answer = co_await http.ask({.path = "/-/ready"})) code = answer->status;
  }
  int ready(const sim::Host& gateway) {
    int code = 0;
    at_desk([&](sim::OperatorClients at) { return ask_ready(at.env, gateway.name(), code); });
    return code;
  }

  sim::World world{1};
  sim::Violations violations;
  sim::RaftWatch watch{world, violations};
  // With a limit, the leader polls its members as a real server does.
  sim::Cluster cluster{world, {}, watch, {.metadata = [](auto& server) {
                         server.memory_limit_bytes = limits::kGiB;
                       }}};
  sim::Host& desk = world.add_host("desk", {});
};

TEST_CASE("status names chunk servers that do not reach each other, and no stopped server") {
  PathFixture stage;
  const auto& servers = stage.cluster.chunk();
  for (const sim::Host* peer : servers)
    if (peer != servers[0]) stage.world.fabric().block(*servers[0], *peer);
  CHECK(stage.status() ==
        doctest::Contains("SERVERS_CUT_APART: no data passes between chunk-1 and"));
  stage.world.fabric().heal();
  stage.world.run_for(10s);
  CHECK(stage.status() == "");
  servers[0]->crash();
  CHECK_FALSE(stage.status() == doctest::Contains("SERVERS_CUT_APART"));
}

TEST_CASE("status does not count a metadata server whose disk hangs") {
  PathFixture stage;
  const auto& members = stage.cluster.metadata();
  sim::Host& follower = *members[members[2] == stage.cluster.leader() ? 1 : 2];
  follower.disk_model().stall_until(stage.world.now() + 30s);
  const auto change = [](sim::OperatorClients at) -> Task<> {
    CHECK(co_await at.client.make_directory("/d", false, {}));
  };
  stage.at_desk(change);
  stage.world.run_for(12s);
  const auto finding = fmt::format("METADATA_NO_MARGIN: the disk of {} hangs", follower.name());
  CHECK(stage.status() == doctest::Contains(finding.c_str()));
  stage.world.run_for(20s);
  CHECK(stage.status() == "");
}

TEST_CASE("status names the servers whose ports drop large packets, in either direction") {
  for (const bool inward : {true, false}) {
    PathFixture stage;
    const auto& members = stage.cluster.metadata();
    const sim::Host& follower = *members[members[2] == stage.cluster.leader() ? 1 : 2];
    stage.drop_large(follower, inward);
    stage.drop_large(*stage.cluster.chunk()[3], inward);
    CHECK(stage.status() ==
          doctest::Contains(fmt::format("this machine and {}, chunk-4:", follower.name()).c_str()));
    stage.world.run_for(30s);
    CHECK(stage.status() ==
          doctest::Contains("chunk-4 has slow links (a test transfer never ends"));
    stage.world.fabric().heal();
    stage.world.run_for(30s);
    CHECK(stage.status() == "");
  }
}

TEST_CASE("status names the caller's own link when all servers look alike") {
  PathFixture stage;
  for (const bool inward : {true, false}) {
    stage.drop_large(stage.desk, inward);
    CHECK(stage.status() == doctest::Contains("the link of this machine drops large packets"));
    stage.world.fabric().heal();
  }
  stage.cut_off(stage.desk);
  CHECK(stage.status() == doctest::Contains("this machine reaches no chunk server"));
}

TEST_CASE("far and narrow links and a slow name server raise no alarm") {
  PathFixture stage;
  sim::Fabric& fabric = stage.world.fabric();
  const sim::Host& gateway = stage.add_gateway("gateway");
  fabric.set_link(gateway, kWorstLine);
  fabric.set_link(stage.desk, kWorstLine);
  fabric.set_name_service(gateway, {.delay = 5s});
  fabric.set_name_service(stage.desk, {.delay = 5s});
  CHECK(stage.status() == "");
  for (const sim::Host* server : stage.cluster.chunk()) fabric.set_link(*server, kWorstLine);
  stage.world.run_for(40s);
  CHECK(stage.status() == "");
  CHECK_EQ(stage.ready(gateway), 200);
}

TEST_CASE("the distance of a server does not keep it marked as slow") {
  PathFixture stage;
  const sim::Host& far = *stage.cluster.chunk()[0];
  stage.world.fabric().set_link(far, {.latency = 40ms});
  stage.drop_large(far, true);
  stage.world.run_for(30s);
  CHECK(stage.status() == doctest::Contains("chunk-1 has slow links"));
  stage.world.fabric().heal();
  stage.world.run_for(30s);
  CHECK(stage.status() == "");
}

TEST_CASE("test transfers take less than a tenth of a narrow link") {
  PathFixture stage;
  sim::Fabric& fabric = stage.world.fabric();
  const sim::Host& narrow = *stage.cluster.chunk()[0];
  fabric.set_link(narrow, {.up_bytes_per_second = 250'000, .down_bytes_per_second = 250'000});
  stage.drop_large(narrow, true);  // provokes the servers' test transfers
  stage.world.run_for(30s);
  fabric.heal();
  const auto sent = [&] {
    uint64_t sum = 0;
    for (const sim::Host* peer : stage.cluster.chunk())
      sum += fabric.traffic(narrow, *peer).bytes_sent;
    return sum;
  };
  const uint64_t before = sent();
  stage.world.run_for(60s);
  CHECK_LT(sent() - before, 60 * 25'000);
  CHECK(stage.status() == doctest::Contains("chunk-1 has slow links (a test transfer takes"));
}

TEST_CASE(
    "a gateway that reaches no chunk server is not ready, unless the others share its fault") {
  PathFixture stage;
  const sim::Host& first = stage.add_gateway("first");
  const sim::Host& second = stage.add_gateway("second");
  const auto readiness = [&] {
    stage.world.run_for(25s);
    const int code = stage.ready(first);
    return fmt::format("{} {}", code, stage.ready(second));
  };
  stage.cut_off(first);
  CHECK_EQ(readiness(), "503 200");
  CHECK(stage.status() == doctest::Contains("GATEWAY_CUT_OFF: the gateway at"));
  stage.cut_off(second);
  CHECK_EQ(readiness(), "200 200");
  CHECK(stage.status() == doctest::Contains("GATEWAY_CUT_OFF: the gateways at"));
  stage.world.fabric().heal();
  CHECK_EQ(readiness(), "200 200");
  CHECK(stage.status() == "");
}

TEST_CASE(
    "a lone gateway is not ready for its own fault, and stays ready when all chunk servers die") {
  PathFixture stage;
  const sim::Host& gateway = stage.add_gateway("gateway");
  stage.cut_off(gateway);
  stage.world.run_for(25s);
  CHECK_EQ(stage.ready(gateway), 503);
  stage.world.fabric().heal();
  stage.world.run_for(20s);
  for (const auto& host : stage.world.hosts()) stage.cut_off(*host);
  for (int look = 0; look < 15; ++look) {
    CHECK_EQ(stage.ready(gateway), 200);
    stage.world.run_for(2s);
  }
}

}  // namespace
}  // namespace dogfs::nodes
