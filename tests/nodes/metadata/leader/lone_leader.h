#pragma once
// The loops of a leader on a metadata group of one server, in the simulated world. A script fakes
// the heartbeats and the clients.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/leader/append_tasks.h"
#include "nodes/metadata/leader/deletion.h"
#include "nodes/metadata/leader/expiry.h"
#include "nodes/metadata/leader/liveness.h"
#include "nodes/metadata/leader/rewriting/rewrites.h"
#include "nodes/metadata/raft/raft_server.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes::lone_leader {

using placement::NodeState;

inline constexpr ClusterId kCluster{5};

inline RaftServerOptions group_of_one() {
  RaftServerOptions options;
  options.node = NodeId(1);
  options.cluster = kCluster;
  options.bootstrap = Bootstrap{StoreId(101), {{NodeId(1), StoreId(101)}}};
  options.make_state = [] {
    return std::make_unique<MetadataState>(nullptr, metadata::newest_cluster_version(),
                                           metadata::kRowsPerTurn);
  };
  return options;
}

// A leader and its loops. The script gets it when it leads a founded cluster.
class Leader {
 public:
  using Script = Task<> (*)(Leader&);

  explicit Leader(Env& e) : env(e) {}

  Task<> run(Script script, Duration lease) {
    auto opened = co_await RaftServer::open(env, group_of_one(), state_);
    REQUIRE(opened.has_value());
    raft_ = std::move(*opened);
    group.emplace(env, raft_->host(), state_);
    liveness.emplace(env, *group);
    expiry.emplace(env, ExpiryOptions{.session_silence = 20s, .lease_silence = lease}, *group);
    deletion.emplace(env, DeletionOptions{.grace = 10s}, *group);
    append_tasks.emplace(env, *group);
    rewrites.emplace(env, RewriteOptions{.sparse_for = 10s}, *group, rates.emplace());
    co_await nursery(env, [&](Nursery& children) { return drive(children, script); });
  }

  Task<metadata::Response> must(metadata::Operation operation, ClientId client = {}) {
    metadata::Command command{.client = client, .operation = std::move(operation)};
    if (client) command.request = request_ = request_.next();
    expiry->heard(command);
    auto done = co_await group->execute(std::move(command));
    REQUIRE(done.has_value());
    const auto response = proto::decode_response(done->reply.text());
    REQUIRE(response.has_value());
    REQUIRE_MESSAGE(response->has_value(), response->error().message);
    co_return *response;
  }
  Task<> add_chunk_server(uint32_t node) {
    co_await must(metadata::RegisterNode{.node = NodeId(node),
                                         .name = fmt::format("chunk-{}", node),
                                         .store = StoreId(1000 + node),
                                         .address = fmt::format("chunk-{}:1", node),
                                         .zone = fmt::format("zone-{}", node),
                                         .capacity_bytes = 1 * limits::kGiB});
  }
  Task<> hear_for(NodeId node, Duration duration) { return hear_all_for({node}, duration); }
  Task<> hear_all_for(std::vector<NodeId> nodes, Duration duration) {
    for (const Instant end = env.now() + duration; env.now() < end;) {
      for (const NodeId node : nodes) liveness->heard(node);
      co_await env.sleep(200ms);
    }
  }
  Task<metadata::AppendOpened> open_append(ClientId client, std::string path) {
    metadata::OpenAppend open{
        .path = std::move(path), .create = true, .policy = {}, .attributes = {}};
    co_return std::get<metadata::AppendOpened>(*co_await must(std::move(open), client));
  }
  Task<metadata::AppendOpened> begin_append(ClientId client, std::string path) {
    const auto block = co_await open_append(client, std::move(path));
    co_await must(metadata::ActivateAppend{block.file, block.block.block, block.epoch,
                                           block.block.shards[0].node, 7, true});
    co_return block;
  }
  // "seal 12": each task that is waiting, and for whom.
  std::string tasks() {
    std::string out;
    for (uint32_t node = 11; node <= 14; ++node) {
      for (const auto& task : append_tasks->take(NodeId(node)))
        out += fmt::format("{}{} {}", out.empty() ? "" : ", ",
                           task.kind == metadata::AppendTaskKind::kSeal ? "seal" : "convert", node);
    }
    return out;
  }
  uint64_t rows_visited() const { return rows_.all - rows_.applying; }
  NodeState state_of(NodeId node) const { return group->state().cluster_map().find(node)->state; }

  Env& env;
  std::optional<MetadataGroup> group;
  std::optional<Liveness> liveness;
  std::optional<Expiry> expiry;
  std::optional<Deletion> deletion;
  std::optional<AppendTasks> append_tasks;
  std::optional<ConversionRates> rates;
  std::optional<Rewrites> rewrites;
  bool finished = false;

 private:
  Task<> drive(Nursery& children, Script script) {
    children.spawn(run_raft());
    children.spawn(liveness->run());
    children.spawn(expiry->run());
    children.spawn(deletion->run());
    children.spawn(append_tasks->run());
    children.spawn(rewrites->run());
    co_await group->leadership();
    placement::Policy policy = *placement::Policy::parse("rep-1");
    co_await must(
        metadata::CreateCluster{kCluster, policy, limits::kBlockBytesMin, 64 * limits::kKiB});
    co_await script(*this);
    finished = true;
  }
  Task<> run_raft() {
    auto ended = co_await raft_->run();
    CHECK_MESSAGE(ended.has_value(), ended.error().message);
  }

  metadata::RowCounts rows_;
  MetadataState state_{&rows_, metadata::newest_cluster_version(), metadata::kRowsPerTurn};
  std::unique_ptr<RaftServer> raft_;
  RequestId request_;
};

inline Task<> leader_main(Env& env, Leader::Script script, Duration lease, bool& finished) {
  Leader leader(env);
  co_await leader.run(script, lease);
  finished = leader.finished;
}

inline void play(Leader::Script script, Duration lease = 5s) {
  sim::World world(7);
  sim::Host& host = world.add_host("meta-1", {});
  bool finished = false;
  host.set_main([&](Env& env) { return leader_main(env, script, lease, finished); });
  host.boot();
  world.run_for(300s);
  CHECK(finished);
}

// Registers `count` chunk servers, with ids from 11 on, and a client.
inline Task<ClientId> with_servers(Leader& leader, uint32_t count) {
  for (uint32_t node = 11; node < 11 + count; ++node) co_await leader.add_chunk_server(node);
  co_return std::get<metadata::ClientRegistered>(*co_await leader.must(metadata::RegisterClient{}))
      .client;
}

}  // namespace dogfs::nodes::lone_leader
