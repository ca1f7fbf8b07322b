// Liveness, registration, Expiry, Deletion and others on a metadata group of one server, in the
// simulated world, with heartbeats and clients that are faked by a script.
#include <map>
#include <optional>
#include <set>

#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/tables.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/leader/append_tasks.h"
#include "nodes/metadata/leader/deletion.h"
#include "nodes/metadata/leader/expiry.h"
#include "nodes/metadata/leader/liveness.h"
#include "nodes/metadata/leader/orphans.h"
#include "nodes/metadata/leader/registration.h"
#include "nodes/metadata/leader/repair.h"
#include "nodes/metadata/leader/rewriting/rewrites.h"
#include "nodes/metadata/raft/raft_server.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

using namespace metadata;
using placement::NodeState;

constexpr ClusterId kCluster{5};

RaftServerOptions group_of_one() {
  RaftServerOptions options;
  options.node = NodeId(1);
  options.cluster = kCluster;
  options.bootstrap = Bootstrap{StoreId(101), {{NodeId(1), StoreId(101)}}};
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
    rewrites.emplace(env, RewriteOptions{.sparse_for = 10s}, *group, rates.emplace(*group));
    co_await nursery(env, [&](Nursery& children) { return drive(children, script); });
  }

  Task<Response> must(Operation operation, ClientId client = {}) {
    Command command{.client = client, .operation = std::move(operation)};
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
    co_await must(RegisterNode{.node = NodeId(node),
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
  Task<AppendOpened> open_append(ClientId client, std::string path) {
    OpenAppend open{.path = std::move(path), .create = true, .policy = {}, .attributes = {}};
    co_return std::get<AppendOpened>(*co_await must(std::move(open), client));
  }
  Task<AppendOpened> begin_append(ClientId client, std::string path) {
    const auto block = co_await open_append(client, std::move(path));
    co_await must(ActivateAppend{block.file, block.block.block, block.epoch,
                                 block.block.shards[0].node, 7, true});
    co_return block;
  }
  // "seal 12": each task that is waiting, and for whom.
  std::string tasks() {
    std::string out;
    for (uint32_t node = 11; node <= 14; ++node) {
      for (const auto& task : append_tasks->take(NodeId(node)))
        out += fmt::format("{}{} {}", out.empty() ? "" : ", ",
                           task.kind == AppendTaskKind::kSeal ? "seal" : "convert", node);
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
    co_await must(CreateCluster{kCluster, policy, limits::kBlockBytesMin, 64 * limits::kKiB});
    co_await script(*this);
    finished = true;
  }
  Task<> run_raft() {
    auto ended = co_await raft_->run();
    CHECK_MESSAGE(ended.has_value(), ended.error().message);
  }

  RowCounts rows_;
  MetadataState state_{&rows_, newest_cluster_version(), kRowsPerTurn};
  std::unique_ptr<RaftServer> raft_;
  RequestId request_;
};

Task<> leader_main(Env& env, Leader::Script script, Duration lease, bool& finished) {
  Leader leader(env);
  co_await leader.run(script, lease);
  finished = leader.finished;
}

void play(Leader::Script script, Duration lease = 5s) {
  sim::World world(7);
  sim::Host& host = world.add_host("meta-1", {});
  bool finished = false;
  host.set_main([&](Env& env) { return leader_main(env, script, lease, finished); });
  host.boot();
  world.run_for(300s);
  CHECK(finished);
}

// Each round begins at another moment between two turns of the loop.
Task<> name_uploads_early(Leader& leader) {
  co_await leader.add_chunk_server(11);
  const ClientId client =
      std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  const StartUpload start{.path = "/f"};
  FileHandle file = std::get<UploadStarted>(*co_await leader.must(start, client)).file;
  for (int round = 0; round < 10; ++round) {
    file.file = file.file.next();
    leader.expiry->heard({.operation = RenewLease{.file = file}});
    co_await leader.hear_for(NodeId(11), 600ms);
    co_await leader.must(start, client);
    co_await leader.hear_for(NodeId(11), 5200ms);
    CHECK(leader.group->state().tables().local().leases().uploads().contains(file));
  }
}

TEST_CASE("a lease lasts its whole time, even if its id was seen before it began") {
  play(name_uploads_early, 5300ms);
}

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

Task<> idle_session(Leader& leader) {
  const auto busy = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  const auto idle = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  for (int second = 0; second < 18; ++second) {
    co_await leader.must(MakeDirectory{.path = fmt::format("/{}", second)}, busy);
    co_await leader.env.sleep(1s);
  }
  CHECK_EQ(leader.group->state().sessions({}, 10).size(), 2);
  for (int second = 18; second < 24; ++second) {
    co_await leader.must(MakeDirectory{.path = fmt::format("/{}", second)}, busy);
    co_await leader.env.sleep(1s);
  }
  const auto left = leader.group->state().sessions({}, 10);
  REQUIRE_EQ(left.size(), 1);
  CHECK_EQ(left[0].client, busy);
  CHECK_NE(left[0].client, idle);
}

TEST_CASE("a session expires after silence, not while its client is heard") { play(idle_session); }

Task<> removed_bytes(Leader& leader) {
  constexpr NodeId kServer(11);
  co_await leader.add_chunk_server(11);
  const auto client = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  co_await leader.must(MakeDirectory{.path = "/v"}, client);
  const auto upload =
      std::get<UploadStarted>(*co_await leader.must(StartUpload{.path = "/v/file"}, client));
  AllocateBlocks allocate{.file = upload.file, .epoch = upload.epoch, .lengths = {1000}};
  co_await leader.must(std::move(allocate), client);

  for (int second = 0; second < 8; ++second) {  // longer than a lease may be silent
    co_await leader.must(RenewLease{upload.file, upload.epoch}, client);
    co_await leader.hear_for(kServer, 1s);
  }
  CHECK_EQ(leader.group->state().uploads({}, 10).size(), 1);
  co_await leader.hear_for(kServer, 8s);
  CHECK(leader.group->state().uploads({}, 10).empty());

  CHECK(leader.deletion->orders_for(kServer, 10).empty());  // its grace is not over
  co_await leader.hear_for(kServer, 12s);
  const auto orders = leader.deletion->orders_for(kServer, 10);
  REQUIRE_EQ(orders.size(), 1);
  CHECK(leader.deletion->orders_for(NodeId(12), 10).empty());
  CHECK(leader.deletion->orders_for(kServer, 0).empty());

  AckDeleted confirmed{kServer, {{.block = orders[0].block, .index = orders[0].shard}}};
  co_await leader.must(std::move(confirmed));
  co_await leader.hear_for(kServer, 2s);
  CHECK(leader.deletion->orders_for(kServer, 10).empty());
  CHECK(leader.group->state().garbage({}, 10).empty());
}

TEST_CASE("the blocks of a silent writer are ordered away after their grace, until confirmed") {
  play(removed_bytes);
}

Task<> removed_open_files(Leader& leader) {
  const auto client = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
  co_await leader.must(EnableMounts{}, client);
  std::vector<FileHandle> files;
  for (const char* path : {"/claimed", "/closed"}) {
    const Response made = co_await leader.must(CreateEntry{.path = path}, client);
    files.push_back(std::get<InodeChanged>(*made).status.file);
    co_await leader.must(RemoveEntry{.path = path}, client);
  }
  const Response claimed = co_await leader.must(ClaimFile{{.file = files[0]}}, client);
  const RenewClaims renewal{{std::get<InodeChanged>(*claimed).claim}};
  const auto is_kept = [&](FileHandle file) {
    return leader.group->state().locate(file, {}).has_value();
  };
  for (int second = 0; second < 50; second += 10) {
    CHECK(is_kept(files[0]));
    if (second != 30) CHECK_EQ(is_kept(files[1]), second < 30);
    co_await leader.must(renewal, client);
    co_await leader.env.sleep(10s);
  }
  co_await leader.env.sleep(15s);
  CHECK(is_kept(files[0]));
  co_await leader.env.sleep(10s);
  CHECK_FALSE(is_kept(files[0]));
}

TEST_CASE("a removed file lingers for 30 seconds, and a claim lasts as long after its renewal") {
  play(removed_open_files);
}

// Three servers with a replica each, and a client.
Task<ClientId> with_servers(Leader& leader, uint32_t count) {
  for (uint32_t node = 11; node < 11 + count; ++node) co_await leader.add_chunk_server(node);
  co_return std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
}

bool is_one_of(const std::string& tasks, std::vector<std::string> expected) {
  CAPTURE(tasks);
  const bool found = std::ranges::find(expected, tasks) != expected.end();
  CHECK(found);
  return found;
}

Task<> sealed_and_converted(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 3);
  const std::vector<NodeId> all{NodeId(11), NodeId(12), NodeId(13)};
  const auto block = co_await leader.begin_append(client, "/log");
  const NodeId primary = block.block.shards[0].node;
  co_await leader.hear_all_for(all, 30s);
  CHECK_EQ(leader.tasks(), "");  // all is well

  // A replica falls silent: it is suspect, and some seconds later the block is to be sealed.
  const std::vector<NodeId> rest{primary, block.block.shards[1].node};
  co_await leader.hear_all_for(rest, 3s);
  CHECK_EQ(leader.tasks(), "");
  co_await leader.hear_all_for(rest, 4s);
  const std::string first = leader.tasks();
  is_one_of(first, {fmt::format("seal {}", rest[0]), fmt::format("seal {}", rest[1])});
  CHECK_EQ(leader.tasks(), "");  // it is handed out once
  co_await leader.hear_all_for(rest, 12s);
  const std::string second = leader.tasks();
  is_one_of(second, {fmt::format("seal {}", rest[0]), fmt::format("seal {}", rest[1])});
  CHECK_NE(second, first);  // to another one

  // Somebody seals; what becomes of it is not known for a while.
  co_await leader.must(BeginSeal{block.file, block.block.block});
  co_await leader.hear_all_for(rest, 1s);
  CHECK_EQ(leader.tasks(), "");
  co_await leader.hear_all_for(rest, 3s);
  CHECK(leader.tasks().starts_with("seal"));
  co_await leader.must(FixAppend{block.file, block.block.block, Epoch(2), 100, {0, 1}});
  co_await leader.hear_all_for(rest, 2s);
  is_one_of(leader.tasks(),
            {fmt::format("convert {}", rest[0]), fmt::format("convert {}", rest[1])});

  const auto begun = std::get<ConversionBegun>(
      *co_await leader.must(BeginConversion{block.block.block, Generation(1), 5, {}}));
  CommitConversion commit{block.block.block, begun.next.generation, {{.index = 0, .checksum = 1}}};
  co_await leader.must(std::move(commit));
  co_await leader.hear_all_for(rest, 40s);
  CHECK_EQ(leader.tasks(), "");
}

TEST_CASE("a block that lost a replica is sealed and converted by those that are there, in turn") {
  play(sealed_and_converted);
}

Task<> repair_slowly(Leader& leader, Repair& repair, BlockId block, NodeId worker, NodeId holder) {
  const auto hear_and_take = [&](const std::set<BlockId>& unfinished) {
    repair.working_on(worker, unfinished);
    return repair.take(worker).size();
  };
  size_t orders = 0;
  for (int second = 0; second < 100; ++second) {
    co_await leader.hear_all_for({worker, holder}, 1s);
    orders += hear_and_take({block});
  }
  CHECK_EQ(orders, 1);
  for (int second = 0; second < 3; ++second) {
    co_await leader.hear_all_for({worker, holder}, 1s);
    orders += hear_and_take({});
  }
  CHECK_EQ(orders, 2);
}

Task<> convert_and_move_slowly(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 3);
  const std::vector<NodeId> all{NodeId(11), NodeId(12), NodeId(13)};
  const auto opened = co_await leader.begin_append(client, "/log");
  const BlockId block = opened.block.block;
  co_await leader.must(BeginSeal{opened.file, block});
  co_await leader.must(FixAppend{opened.file, block, Epoch(2), 100, {0, 1, 2}});
  for (int second = 0; second < 70; ++second) {
    co_await leader.hear_all_for(all, 1s);
    leader.append_tasks->working_on(opened.block.shards[2].node, {block});
    CHECK_EQ(leader.tasks(), "");
  }
  co_await leader.hear_all_for(all, 12s);
  CHECK(leader.tasks().starts_with("convert"));

  const auto begun = std::get<ConversionBegun>(
      *co_await leader.must(BeginConversion{block, Generation(1), 5, {}}));
  CommitConversion commit{block, begun.next.generation, {{.index = 0, .checksum = 1}}};
  co_await leader.must(std::move(commit));
  const NodeId holder = leader.group->state().tables().block(block)->shards[0].node;
  const NodeId worker = holder == all[0] ? all[1] : all[0];
  co_await leader.hear_all_for({worker, holder}, 20s);
  co_await leader.must(SetNodeState{holder, NodeState::kDraining, {}});
  Orphans orphans(leader.env, *leader.group);
  Repair repair(leader.env, {}, *leader.group, *leader.liveness, orphans);
  co_await nursery(leader.env, [&](Nursery& children) {
    children.spawn(repair.run());
    return repair_slowly(leader, repair, block, worker, holder);
  });
}

TEST_CASE("a conversion or a repair is ordered again only when its worker has given up") {
  play(convert_and_move_slowly);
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
}

TEST_CASE("a chunk server with a long round trip may be silent for longer") {
  play(silence_behind_a_queue);
}

Task<> damaged(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 3);
  const auto block = co_await leader.begin_append(client, "/log");
  const std::vector<NodeId> all{NodeId(11), NodeId(12), NodeId(13)};
  co_await leader.hear_all_for(all, 2s);
  CHECK_EQ(leader.tasks(), "");
  co_await leader.must(JudgeShards{block.block.shards[1].node,
                                   {{.block = block.block.block,
                                     .index = block.block.shards[1].index,
                                     .generation = Generation(1)}}});
  co_await leader.hear_all_for(all, 1s);
  CHECK(leader.tasks().starts_with("seal"));
}

TEST_CASE("a block with a damaged replica is sealed though all its servers live") { play(damaged); }

Task<> unused(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 1);
  (void)co_await leader.open_append(client, "/log");
  co_await leader.hear_for(NodeId(11), 50s);
  CHECK_EQ(leader.tasks(), "");
  co_await leader.hear_for(NodeId(11), 15s);
  CHECK_EQ(leader.tasks(), "seal 11");
}

TEST_CASE("a block whose primary never asked is sealed after a while") { play(unused); }

Task<> at_most_eight(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 1);
  for (int i = 0; i < 12; ++i) {
    const auto block = co_await leader.begin_append(client, fmt::format("/log-{}", i));
    co_await leader.must(BeginSeal{block.file, block.block.block});
    co_await leader.must(FixAppend{block.file, block.block.block, Epoch(2), 10, {0}});
  }
  co_await leader.hear_for(NodeId(11), 5s);
  const auto tasks = leader.append_tasks->take(NodeId(11));
  CHECK_EQ(tasks.size(), 8);
  // When some are done there is room for others.
  for (size_t i = 0; i < 3; ++i) {
    const auto begun = std::get<ConversionBegun>(
        *co_await leader.must(BeginConversion{tasks[i].block, Generation(1), 5, {}}));
    CommitConversion commit{tasks[i].block, begun.next.generation, {{.index = 0, .checksum = 1}}};
    co_await leader.must(std::move(commit));
  }
  co_await leader.hear_for(NodeId(11), 2s);
  CHECK_EQ(leader.append_tasks->take(NodeId(11)).size(), 3);
}

TEST_CASE("a chunk server is given a few append blocks to work on at a time") {
  play(at_most_eight);
}

Task<> many_wait(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 1);
  co_await leader.must(EnableMounts{}, client);
  for (int i = 0; i < 40; ++i) {
    const auto own = std::get<ClientRegistered>(*co_await leader.must(RegisterClient{})).client;
    co_await leader.must(CreateEntry{.path = "/lingers"}, own);
    co_await leader.must(RemoveEntry{.path = "/lingers"}, own);
    const auto block = co_await leader.begin_append(own, fmt::format("/log-{}", i));
    if (i % 2 == 0) co_await leader.must(BeginSeal{block.file, block.block.block});
    leader.liveness->heard(NodeId(11));
  }
  co_await leader.hear_for(NodeId(11), 4s);
  const uint64_t before = leader.rows_visited();
  CHECK_GT(before, 40);
  co_await leader.hear_for(NodeId(11), 5s);
  CHECK_LT(leader.rows_visited() - before, 20);
}

TEST_CASE("sessions, removed files and append blocks cost no work while they wait") {
  play(many_wait);
}

Task<> disk_fills_up(Leader& leader) {
  constexpr NodeId kServer(11);
  const ClientId client = co_await with_servers(leader, 1);
  const auto upload =
      std::get<UploadStarted>(*co_await leader.must(StartUpload{.path = "/file"}, client));
  AllocateBlocks allocate{.file = upload.file, .epoch = upload.epoch, .lengths = {1000}};
  co_await leader.must(std::move(allocate), client);
  co_await leader.must(ExpireLease{upload.file, upload.epoch});
  co_await leader.hear_for(kServer, 7s);
  CHECK_EQ(leader.deletion->freeing(kServer).waiting_bytes, 1000);
  CHECK_GE(leader.deletion->freeing(kServer).next_seconds, 3);
  co_await leader.must(SetNodeSpace{kServer, limits::kGiB, limits::kGiB});
  co_await leader.hear_for(kServer, 2s);
  CHECK((leader.deletion->freeing(kServer) == proto::FreeingReport{.ordered_bytes = 1000}));
}

TEST_CASE("a disk that fills up shortens a grace that has begun") { play(disk_fills_up); }

Task<> former_generations(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 3);
  const std::vector<NodeId> all{NodeId(11), NodeId(12), NodeId(13)};
  const auto block = co_await leader.begin_append(client, "/log");
  const BlockId id = block.block.block;
  co_await leader.must(BeginSeal{block.file, id});
  co_await leader.must(FixAppend{block.file, id, Epoch(2), 100, {0, 1, 2}});
  const auto begun =
      std::get<ConversionBegun>(*co_await leader.must(BeginConversion{id, Generation(1), 5, {}}));
  CommitConversion commit{id, begun.next.generation, {{.index = 0, .checksum = 1}}};
  co_await leader.must(std::move(commit));

  co_await leader.hear_all_for(all, 8s);
  for (const NodeId node : all) CHECK(leader.deletion->orders_for(node, 10).empty());
  co_await leader.hear_all_for(all, 6s);
  for (const NodeId node : all) {
    const auto orders = leader.deletion->orders_for(node, 10);
    REQUIRE_EQ(orders.size(), 1);
    CHECK_EQ(orders[0].generation, Generation(1));
    // One of the servers is gone and will never confirm.
    if (node == NodeId(13)) continue;
    co_await leader.must(AckDeleted{
        node, {{.block = id, .index = orders[0].shard, .generation = orders[0].generation}}});
  }
  CHECK_EQ(leader.group->state().formers({}, 10).size(), 1);
  co_await leader.must(SetNodeState{NodeId(13), NodeState::kGone, {}});
  co_await leader.hear_all_for({NodeId(11), NodeId(12)}, 3s);
  CHECK(leader.group->state().formers({}, 10).empty());
  CHECK_EQ(leader.group->state().tables().block(id)->durable_shards(), 1);
}

TEST_CASE("the logs of a converted block are ordered away after their grace, and only they") {
  play(former_generations);
}

Task<> held_up_recoding(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 3);
  const auto block = co_await leader.begin_append(client, "/log");
  const BlockId id = block.block.block;
  std::vector<Operation> steps{
      BeginSeal{block.file, id}, FixAppend{block.file, id, Epoch(2), 100, {0, 1, 2}},
      BeginConversion{id, kLogGeneration, 5, {}}, CommitConversion{id, Generation(2), {{0, 1}}},
      ConvertBlocks{{id}, *placement::Policy::parse("rep-2"), true}};
  for (uint64_t attempt = 1; attempt <= limits::kFormerGenerationsMax; ++attempt)
    steps.emplace_back(BeginConversion{id, Generation(2), attempt, {}});
  for (const auto& shard : block.block.shards)
    steps.emplace_back(SetNodeState{shard.node, NodeState::kDraining, {}});
  for (const Operation& step : steps) co_await leader.must(step);
  co_await leader.env.sleep(15s);
  CHECK(leader.group->state().tables().local().garbage().blocked_conversions().empty());
  for (const auto& shard : block.block.shards)
    CHECK_EQ(leader.deletion->orders_for(shard.node, 1).at(0).generation, kLogGeneration);
}

TEST_CASE("a draining server keeps its order to delete a log") { play(held_up_recoding); }

// A settled block of a pack, on all three servers, of which a file has a tenth.
Task<BlockId> sparse_block(Leader& leader, ClientId client, int number) {
  const auto pack = co_await leader.begin_append(client, fmt::format("/.packs/rep-3.{}", number));
  const BlockId id = pack.block.block;
  PutPacked put{.path = fmt::format("/f-{}", number),
                .policy = placement::Policy::parse("rep-3").value(),
                .pack = pack.file,
                .block = id,
                .length = 10};
  co_await leader.must(std::move(put), client);
  co_await leader.must(BeginSeal{pack.file, id});
  co_await leader.must(FixAppend{pack.file, id, Epoch(2), 100, {0, 1, 2}});
  const auto begun =
      std::get<ConversionBegun>(*co_await leader.must(BeginConversion{id, Generation(1), 5, {}}));
  CommitConversion commit{id, begun.next.generation, {}};
  for (const auto& shard : begun.next.shards) commit.shards.push_back({shard.index, 1});
  co_await leader.must(std::move(commit));
  OrderDeletion order{.blocks = {}, .former = {{id, Generation(1)}}};
  co_await leader.must(std::move(order));
  for (const auto& shard : pack.block.shards) {
    AckDeleted deleted{shard.node, {{id, shard.index, Generation(1)}}};
    co_await leader.must(std::move(deleted));
  }
  co_return id;
}

Task<> compactions(Leader& leader) {
  const ClientId client = co_await with_servers(leader, 3);
  const std::vector<NodeId> all{NodeId(11), NodeId(12), NodeId(13)};
  co_await leader.must(MakeDirectory{"/.packs", true, {}}, client);
  for (int i = 0; i < 5; ++i) co_await sparse_block(leader, client, i);
  co_await leader.hear_all_for(all, 9s);
  CHECK_FALSE(leader.rewrites->has_work());  // too young
  co_await leader.hear_all_for(all, 4s);
  const auto begun = leader.rewrites->take(all[0], {});
  REQUIRE_EQ(begun.size(), 1u);
  CHECK_EQ(begun[0].emptied.size(), 5u);
  CHECK(leader.rewrites->take(all[0], {&begun[0].id, 1}).empty());
  co_await leader.hear_all_for(all, 10s);
  CHECK(leader.rewrites->take(all[1], {}).empty());

  // The first server has restarted, and no longer names its task.
  CHECK(leader.rewrites->take(all[0], {}).empty());
  co_await leader.hear_all_for(all, 3s);
  CHECK_EQ(leader.rewrites->take(all[1], {}).size(), 1u);
}

TEST_CASE("sparse blocks are handed out together, and again when their server forgets them") {
  play(compactions);
}

}  // namespace
}  // namespace dogfs::nodes
