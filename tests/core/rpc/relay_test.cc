// Tests whose rights a relayed request has at its target, and which servers may relay.
#include "core/rpc/relay.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "tests/core/rpc/nodes.h"
#include "tests/secure_cluster.h"

#include "tests/doctest.h"

namespace dogfs::rpc::testing {
namespace {

// The client host plays the relay. The server knows node 2 as a metadata server.
struct RelayFixture {
  Result<Result<Reply>> relay(RelayedIdentity voucher) {
    nodes.serve([this](Env& env, Server& serving) {
      env.set_trust(target);
      serving.accept_relayed([](NodeId node) { return node == NodeId(2); });
      serving.handle(Method::kHeartbeat, [this, &env](Call call) {
        callers.push_back(call.peer);
        return echo(env, 1ms, std::move(call));
      });
    });
    nodes.run_client([this, voucher](Env& env, Client& client) {
      env.set_trust(relays);
      return send(&env, &client, voucher);
    });
    REQUIRE(nodes.finish(10s));
    return unwrap_outcome(*std::move(outcome));
  }
  Task<> send(Env* env, Client* client, RelayedIdentity voucher) {
    co_await env->sleep(100ms);
    outcome = co_await client->call(nodes.address, Method::kRelayed, Buffer::copy("beat"), 5s,
                                    encode_voucher(voucher));
  }
  void secure(trust::Role relay_role) {
    target = trust::Trust::of_server(cluster.certify(1, trust::Role::kMetadata));
    relays = trust::Trust::of_server(cluster.certify(2, relay_role));
  }
  RelayedIdentity voucher_for(std::optional<TlsProof> proof) const {
    return {.method = Method::kHeartbeat,
            .peer = {.identity = {.cluster = {}, .node = NodeId(3), .store = {}, .credentials = {}},
                     .address = {"chunk-3", 4711},
                     .window = Options().window},
            .proof = std::move(proof)};
  }
  RelayedIdentity voucher_for_chunk_server() const {
    return voucher_for(cluster.proof(3, trust::Role::kChunk));
  }

  trust::testing::SecureCluster cluster;
  std::shared_ptr<trust::Trust> target, relays;
  std::vector<Peer> callers;
  std::optional<Result<Reply>> outcome;
  Nodes nodes{1};
};

TEST_CASE("rpc: a relayed request reaches its handler with its caller's identity and address") {
  RelayFixture scene;
  scene.secure(trust::Role::kMetadata);
  const auto answer = scene.relay(scene.voucher_for_chunk_server());
  REQUIRE((answer && *answer));
  CHECK_EQ((*answer)->message.text(), "beat");
  REQUIRE_EQ(scene.callers.size(), 1u);
  CHECK(scene.callers[0].principal.role == trust::Role::kChunk);
  CHECK(scene.callers[0].identity.node == NodeId(3));
  CHECK_EQ(scene.callers[0].address.to_string(), "chunk-3:4711");
}

TEST_CASE("rpc: the target refuses a relayed request of a key that it has revoked") {
  RelayFixture scene;
  REQUIRE(scene.cluster.pin(3, trust::Role::kChunk));
  const RelayedIdentity voucher = scene.voucher_for_chunk_server();
  trust::revoke_node(scene.cluster.state, NodeId(3));
  scene.secure(trust::Role::kMetadata);
  const auto answer = scene.relay(voucher);
  REQUIRE((answer && !*answer));
  CHECK(answer->error().is(Code::kDenied));
  CHECK(scene.callers.empty());
}

TEST_CASE("rpc: a chunk server cannot vouch, and that is no refusal of the caller") {
  RelayFixture scene;
  scene.secure(trust::Role::kChunk);
  const auto answer = scene.relay(scene.voucher_for_chunk_server());
  REQUIRE(!answer);
  CHECK(answer.error().is(Code::kUnavailable));
  CHECK(scene.callers.empty());
}

TEST_CASE("rpc: in an open cluster a metadata server vouches for callers, but not for keys") {
  for (const uint32_t node : {0U, 2U})
    for (const bool with_key : {false, true}) {
      RelayFixture scene;
      scene.nodes.client_identity.node = NodeId(node);
      scene.nodes.client_identity.store = StoreId(node);
      const auto answer =
          scene.relay(with_key ? scene.voucher_for_chunk_server() : scene.voucher_for({}));
      CHECK_EQ(answer.has_value(), node == 2 && !with_key);
      CHECK_EQ(scene.callers.empty(), !answer);
    }
}

TEST_CASE("rpc: a relay is one hop, and carries neither Raft nor shards") {
  for (const Method method : {Method::kRelay, Method::kRelayed, Method::kRaftSnapshotPiece,
                              Method::kJoinGroup, Method::kShardRead})
    CHECK_FALSE(decode_relay_order(encode_relay_order({method, {"meta-1", 7000}})));
  CHECK(decode_relay_order(encode_relay_order({Method::kHeartbeat, {"meta-1", 7000}})));
  CHECK_FALSE(decode_voucher(Buffer::copy("no voucher")));
}

}  // namespace
}  // namespace dogfs::rpc::testing
