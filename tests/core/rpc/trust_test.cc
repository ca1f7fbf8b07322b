// Connections between authenticated nodes: roles, revocation, the move to TLS, and floods.
#include "tests/core/rpc/nodes.h"
#include "tests/secure_cluster.h"

#include "tests/doctest.h"

namespace dogfs::rpc::testing {
namespace {

using trust::Role;
using trust::Trust;
using trust::testing::SecureCluster;

// A metadata server that echoes after a second, and a client that calls it every 100 ms.
struct SecureRpcFixture {
  SecureRpcFixture(const trust::ServerCredentials& own, const std::shared_ptr<Trust>& caller,
                   Method method)
      : server(Trust::of_server(own)) {
    nodes.serve([this, method](Env& env, Server& serving) {
      env.set_trust(server);
      serving.handle(method, [this, &env](Call call) {
        served.push_back(call.peer.principal.role);
        return echo(env, 1s, std::move(call));
      });
    });
    nodes.run_client([this, caller, method](Env& env, Client& client) {
      env.set_trust(caller);
      return nursery(env, [this, &env, &client, method](Nursery& children) {
        return keep_calling(&env, &children, &client, method);
      });
    });
  }

  Task<> keep_calling(Env* env, Nursery* children, Client* client, Method method) {
    for (;;) {
      co_await env->sleep(100ms);
      children->spawn(call_once(client, method));
    }
  }
  Task<> call_once(Client* client, Method method) {
    const auto reply = co_await client->call(nodes.address, method, Buffer::copy("x"), 5s);
    if (!reply) errors.push_back(reply.error());
  }
  void run_for(Duration time) { CHECK_FALSE(nodes.finish(time)); }

  std::shared_ptr<Trust> server;
  std::vector<Role> served;
  std::vector<Error> errors;
  Nodes nodes{1};
};

TEST_CASE("rpc: every method has a rule, and a method without a rule is refused") {
  for (const MethodRule& rule : method_rules()) {
    CHECK_FALSE(rule.servers.empty());
    CHECK_EQ(rule.callers.has(Role::kNobody), rule.method == Method::kEnrol);
  }
  CHECK_FALSE(may_call(Role::kAdmin, static_cast<Method>(999)));
}

TEST_CASE("rpc: a caller without the role hears why, and the handler does not run") {
  const SecureCluster cluster;
  const auto chunk_server = Trust::of_server(cluster.certify(2, Role::kChunk));
  for (const auto& caller : {std::shared_ptr<Trust>(), chunk_server}) {
    SecureRpcFixture scene(cluster.certify(1, Role::kMetadata), caller, Method::kMetadataExport);
    scene.run_for(1s);
    CHECK(scene.served.empty());
    REQUIRE_FALSE(scene.errors.empty());
    CHECK(scene.errors.back().is(Code::kDenied));
  }
}

TEST_CASE("rpc: nothing is sent to a server of another cluster, or of another role") {
  const SecureCluster cluster;
  for (const auto& posing :
       {cluster.certify(1, Role::kChunk), SecureCluster(101).certify(1, Role::kMetadata)}) {
    SecureRpcFixture scene(posing, Trust::of_server(cluster.certify(2, Role::kChunk)), kEcho);
    scene.run_for(1s);
    CHECK_EQ(scene.nodes.server->stats().calls, 0);
    CHECK_FALSE(scene.errors.empty());
  }
}

TEST_CASE("rpc: a revocation holds for a connection that is open") {
  SecureCluster cluster;
  REQUIRE(cluster.pin(2, Role::kChunk));
  SecureRpcFixture scene(cluster.certify(1, Role::kMetadata),
                         Trust::of_server(cluster.certify(2, Role::kChunk)), kEcho);
  scene.run_for(1s);
  const size_t before = scene.served.size();
  REQUIRE(before > 0);
  trust::revoke_node(cluster.state, NodeId(2));
  scene.server->adopt(cluster.state);
  scene.run_for(1s);
  CHECK_EQ(scene.served.size(), before);
  REQUIRE_FALSE(scene.errors.empty());
  CHECK(scene.errors.back().message.contains("revoked"));
}

TEST_CASE("rpc: a gateway follows from off to require, and no call fails") {
  SecureCluster cluster;
  const auto gateway = Trust::of_client({.access_key = "ROOT",
                                         .secret = std::string(trust::testing::kRootSecret),
                                         .use = trust::KeyUse::kGateway,
                                         .follows = true});
  SecureRpcFixture scene({.seed = {1}}, gateway.value(), kEcho);
  for (const trust::Mode mode : {trust::Mode::kAllow, trust::Mode::kRequire}) {
    scene.run_for(3s);
    cluster.state.mode = mode;
    scene.server->replace(cluster.certify(1, Role::kMetadata));
  }
  scene.run_for(3s);
  CHECK(scene.errors.empty());
  CHECK(scene.served.front() == Role::kUnchecked);
  CHECK(scene.served.back() == Role::kGateway);
  CHECK_EQ(scene.nodes.server->connections(), 1);
}

Task<> open_and_say_nothing(Env* env, Address server, size_t count) {
  std::vector<Stream> streams;
  while (streams.size() < count)
    if (auto stream = co_await env->network().connect(server))
      streams.push_back(std::move(*stream));
  co_await env->sleep(1h);
}

TEST_CASE("rpc: connections that prove nothing make room for each other, and for nobody else") {
  const SecureCluster cluster;
  Nodes nodes(1);
  nodes.bounds.connections = 20;
  nodes.options.connect_limit = nodes.options.silent_limit = 60s;
  nodes.serve([&](Env& env, Server& server) {
    env.set_trust(Trust::of_server(cluster.certify(1, Role::kMetadata)));
    echo_setup(1ms)(env, server);
  });
  bool answered = false;
  const auto script = [&](Env* env, Nursery* children, Client* client) -> Task<> {
    children->spawn(open_and_say_nothing(env, nodes.address, 100));
    co_await env->sleep(10s);
    answered = (co_await client->call(nodes.address, kEcho, {}, 5s)).has_value();
  };
  nodes.run_client([&](Env& env, Client& client) {
    env.set_trust(trust::testing::root_client());
    return nursery(env, [&](Nursery& children) { return script(&env, &children, &client); });
  });
  REQUIRE(nodes.finish(20s));
  CHECK(answered);
  CHECK_LE(nodes.server->connections(), 11);
}

}  // namespace
}  // namespace dogfs::rpc::testing
