// When a leader takes a chunk server for dead, and which servers it lets register.
#include <cstdint>
#include <string>

#include "core/env/nursery.h"
#include "core/proto/cluster_messages.h"
#include "nodes/metadata/leader/registration.h"

#include "tests/nodes/metadata/leader/lone_leader.h"

#include "tests/doctest.h"

namespace dogfs::nodes::lone_leader {
namespace {

using namespace metadata;

Task<> silence(Leader& leader) {
  const NodeId heard(11);
  const NodeId silent(12);
  co_await leader.add_chunk_server(11);
  co_await leader.add_chunk_server(12);
  leader.liveness->heard(silent);
  co_await leader.hear_for(heard, 1s);
  CHECK_EQ(leader.state_of(silent), NodeState::kLive);
  co_await leader.hear_for(heard, 2s);
  CHECK_EQ(leader.state_of(silent), NodeState::kSuspect);
  co_await leader.hear_for(heard, 11s);
  CHECK_EQ(leader.state_of(silent), NodeState::kSuspect);
  co_await leader.hear_for(heard, 3s);
  CHECK_EQ(leader.state_of(silent), NodeState::kDead);
  CHECK_EQ(leader.state_of(heard), NodeState::kLive);
  co_await leader.hear_for(silent, 1s);
  CHECK_EQ(leader.state_of(silent), NodeState::kLive);
}

TEST_CASE("a silent chunk server is suspect, then dead, and live again when it is heard") {
  play(silence);
}

Task<> lead_one_server(Env& env, Leader*& shown) {
  Leader leader(env);
  shown = &leader;
  const Leader::Script script = [](Leader& running) -> Task<> {
    co_await running.add_chunk_server(11);
    co_await running.hear_for(NodeId(11), 5s);
    co_await running.env.sleep(100h);
  };
  co_await leader.run(script, 5s);
}

TEST_CASE("a leader that stands still twice in a row waits for heartbeats after each pause") {
  Leader* leader = nullptr;
  sim::World world(7);
  sim::Host& host = world.add_host("meta-1", {});
  host.set_main([&](Env& env) { return lead_one_server(env, leader); });
  host.boot();
  world.run_for(4s);
  for (int pause = 0; pause < 2; ++pause) {
    host.process()->skip_time(1h);
    world.run_for(1s);
    CHECK_EQ(leader->state_of(NodeId(11)), NodeState::kLive);
  }
  world.run_for(2s);
  CHECK_EQ(leader->state_of(NodeId(11)), NodeState::kDead);
}

// A chunk server at its start; `node` 0 when its data directory is blank.
proto::RegisterRequest chunk_server(uint32_t node, uint64_t store, std::string host) {
  proto::RegisterRequest request;
  request.node = NodeId(node);
  request.kind = placement::NodeKind::kChunk;
  request.name = "chunk-1";
  request.store = StoreId(store);
  request.address = host + ":1";
  request.newest_version = newest_cluster_version();
  request.disks.push_back({.name = "/srv/disk"});
  return request;
}

Task<> blank_server(Leader& leader) {
  const auto enter = [&](const proto::RegisterRequest& request) {
    return register_chunk_server(*leader.group, *leader.liveness, request);
  };
  const auto first = co_await enter(chunk_server(0, 100, "a"));
  REQUIRE(first.has_value());
  co_await leader.env.sleep(5s);
  auto blank = chunk_server(0, 200, "a");
  const auto refused = co_await enter(blank);
  REQUIRE_FALSE(refused.has_value());
  CHECK_EQ(refused.error().code, Code::kPrecondition);
  CHECK_NE(refused.error().message.find("/srv/disk"), std::string::npos);
  CHECK_EQ(leader.state_of(first->node), NodeState::kSuspect);
  blank.replace_lost = true;
  const auto replaced = co_await enter(blank);
  REQUIRE(replaced.has_value());
  CHECK_EQ(leader.state_of(first->node), NodeState::kGone);

  // The other was stopped a moment ago: the name is free as soon as that is known.
  const auto back = chunk_server(first->node.value, 100, "a");
  const auto early = co_await enter(back);
  REQUIRE_FALSE(early.has_value());
  CHECK_EQ(early.error().code, Code::kUnavailable);
  co_await leader.env.sleep(5s);
  CHECK(co_await enter(back));
  CHECK_EQ(leader.group->state().cluster_map().find("chunk-1")->id, first->node);
}

TEST_CASE("a blank server takes a known name by an operator's word, until the other is back") {
  play(blank_server);
}

Task<> started_twice(Leader& leader) {
  const auto enter = [&](const proto::RegisterRequest& request) {
    return register_chunk_server(*leader.group, *leader.liveness, request);
  };
  const auto first = co_await enter(chunk_server(0, 100, "a"));
  REQUIRE(first.has_value());
  const NodeId node = first->node;
  const auto address = [&] { return leader.group->state().cluster_map().find(node)->address; };
  Result<proto::RegisterReply> second = fail(Code::kUnknown, "");
  co_await nursery(leader.env, [&](Nursery& children) -> Task<> {
    children.spawn(leader.hear_for(node, 10s));
    second = co_await enter(chunk_server(node.value, 100, "b"));
  });
  REQUIRE_FALSE(second.has_value());
  CHECK_EQ(second.error().code, Code::kExists);
  CHECK_EQ(address(), "a:1");
  // It moved: nobody is heard from there any more.
  CHECK(co_await enter(chunk_server(node.value, 100, "b")));
  CHECK_EQ(address(), "b:1");
}

TEST_CASE("a server that runs is not taken over by one that has a copy of its directory") {
  play(started_twice);
}

Task<> silence_behind_a_queue(Leader& leader) {
  const NodeId queued(11);
  co_await leader.add_chunk_server(11);
  leader.liveness->heard(queued);
  leader.liveness->note_round_trip(queued, 1s);
  co_await leader.env.sleep(4s);
  CHECK_EQ(leader.state_of(queued), NodeState::kLive);
  co_await leader.env.sleep(3s);
  CHECK_EQ(leader.state_of(queued), NodeState::kSuspect);
  leader.liveness->note_round_trip(queued, 3s);
  co_await leader.env.sleep(1s);
  CHECK_EQ(leader.state_of(queued), NodeState::kSuspect);
}

TEST_CASE("a long round trip lets a chunk server be silent for longer, but revives none") {
  play(silence_behind_a_queue);
}

}  // namespace
}  // namespace dogfs::nodes::lone_leader
