#include "nodes/metadata/group_replica.h"

#include <algorithm>
#include <functional>
#include <set>

#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/partition/group_import.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/group_news.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/repair/rows.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/partition/group_sums.h"
#include "nodes/metadata/raft/slow_leader_detector.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kPauseAfterFailedHandover = 300s;
constexpr Duration kPauseAfterSlowSuccessor = 10s;
constexpr Duration kFollowRootEvery = 100ms;
constexpr size_t kFollowedNodesMax = 256;

Result<std::string> as_empty_reply(const Result<void>& done) {
  TRY_VOID(done);
  return std::string();
}

}  // namespace

GroupReplica::GroupReplica(const Shared& shared, MetadataGroup& hosted, MetadataState& state)
    : group(hosted),
      rollback(shared.env, group),
      liveness(shared.env, group, shared.options.liveness),
      expiry(shared.env, shared.options.expiry, group),
      deletion(shared.env, shared.options.deletion, group),
      append_tasks(shared.env, group),
      conversions(
          shared.env, group,
          [this](JointReader::Read read) { return reader.read(std::move(read), 1, false); }),
      rewrites(shared.env, shared.options.rewrites, group, conversions.rates()),
      orphans(shared.env, group),
      reports(shared.env, shared.options.report_every),
      adoption(shared.env, group, reports),
      repair(shared.env, shared.options.repair, group, liveness, orphans),
      unreadable_files(shared.env, group, repair),
      trash(shared.env, group, deletion),
      link_charges(shared.env, group),
      retention_dates(shared.env, group),
      exports(shared.env, group),
      chunk_work(shared.env,
                 {group, deletion, append_tasks, rewrites, repair, orphans, adoption, rollback}),
      participant(shared.env, group, shared.directory, exports),
      coordinator(shared.env, group, shared.directory),
      read_server(shared.env, group, shared.directory, exports),
      reader(shared.env, group, shared.directory),
      snapshot_calls(shared.env, group, shared.directory,
                     std::bind_front(&SnapshotServer::serve, &snapshot_server)),
      snapshot_reader(shared.env, group, shared.root, snapshot_calls),
      snapshot_taker(shared.env, group, snapshot_calls, snapshot_reader),
      snapshot_scheduler(shared.env, group, snapshot_taker),
      old_row_pruner(shared.env, group, shared.root, snapshot_reader, snapshot_taker),
      held_blocks(shared.env, group, shared.root, snapshot_calls),
      snapshot_census(shared.env, group, shared.root, snapshot_calls),
      snapshot_server(
          {shared.env, group, coordinator, exports, snapshot_reader, held_blocks, shared.root}),
      requests({shared.env, group, shared.directory, coordinator, reader, snapshot_reader,
                snapshot_taker, expiry, rollback, shared.keys, state.users(), shared.root.state(),
                shared.rpc}),
      shared_(shared),
      counted_at_(shared.env.now()) {
  rewrites.set_advisor(std::bind_front(&SnapshotCensus::advise, &snapshot_census));
  snapshot_reader.set_answerer(std::bind_front(&RequestService::answer_at_snapshot, &requests));
  read_server.set_answerer(std::bind_front(&RequestService::share, &requests));
}

Task<> GroupReplica::run() {
  return nursery(shared_.env, [this](Nursery& children) { return drive(children); });
}

Task<> GroupReplica::drive(Nursery& children) {
  children.spawn(rollback.run());
  children.spawn(group.id() == kRootGroup ? liveness.run() : sync_with_root_group());
  children.spawn(expiry.run());
  children.spawn(deletion.run());
  children.spawn(append_tasks.run());
  children.spawn(rewrites.run());
  children.spawn(conversions.run());
  children.spawn(orphans.run());
  children.spawn(adoption.run());
  children.spawn(repair.run());
  children.spawn(unreadable_files.run());
  children.spawn(trash.run());
  children.spawn(link_charges.run());
  children.spawn(retention_dates.run());
  children.spawn(exports.run());
  if (group.id() == kRootGroup) children.spawn(snapshot_scheduler.run());
  children.spawn(old_row_pruner.run());
  children.spawn(held_blocks.run());
  children.spawn(snapshot_census.run());
  children.spawn(requests.run(children));
  // A cluster with one group has no transactions.
  while (!group.state().tables().local().partitioned()) co_await group.stepped().wait();
  children.spawn(participant.run(children));
  children.spawn(reader.run(children));
  co_await coordinator.run(children);
}

// Copies changes of the cluster map and the incarnation into this group's log. Every server has the
// root group's state, so this needs no message. A leaving server hands the group over instead.
Task<> GroupReplica::sync_with_root_group() {
  for (;; co_await shared_.env.sleep(kFollowRootEvery)) {
    co_await group.leadership();
    // A handover can be put off or fail, and a move that has begun is not ordered again.
    co_await hand_over_if_leaving(raft::membership_of(group.host().core().configuration()).voters);
    const auto current = co_await group.catch_up();
    if (!current) continue;
    const metadata::StateMachine& root = shared_.root.state();
    if (const metadata::Tables& own = current->tables(); own.settings().importing) {
      if (auto step = metadata::next_import_step(own, root.tables()))
        (void)co_await current->propose(*std::move(step));
      continue;
    }
    const MapVersion known = current->state().cluster_map().version();
    const Incarnation incarnation = root.settings().incarnation;
    if (root.cluster_map().version() <= known &&
        incarnation <= current->state().settings().incarnation)
      continue;
    std::vector<const placement::Node*> changed;
    for (const auto& [id, node] : root.cluster_map().nodes())
      if (node.changed > known) changed.push_back(&node);
    std::ranges::sort(changed, {}, &placement::Node::changed);
    changed.resize(std::min(changed.size(), kFollowedNodesMax));
    metadata::FollowRoot step{.incarnation = incarnation, .nodes = {}};
    for (const placement::Node* node : changed) step.nodes.push_back(placement::encode_node(*node));
    (void)co_await participant.take_step(std::move(step));  // a failure is retried next round
  }
}

// --- Status reports ---

proto::GroupStatus GroupReplica::status() {
  const metadata::Tables& tables = group.state().tables();
  if (const Duration since = shared_.env.now() - counted_at_; since >= 1s) {
    load_ = (requests.served() - std::exchange(counted_, requests.served())) * 1000 /
            static_cast<uint64_t>(to_ms(since));
    counted_at_ += since;
  }
  proto::GroupStatus status;
  status.id = group.id();
  status.last_slot = tables.local().slots().last;
  status.available = true;
  status.rows = tables.local().tree().size();
  status.memory_bytes = tables.local().row_bytes();
  status.load = load_;
  status.files = tables.local().counters().files;
  status.shared_directories = tables.local().groups().shared_directories();
  describe_sums(tables, status);
  status.refused_outcomes = static_cast<uint32_t>(coordinator.refused_outcomes());
  describe_members(status);
  describe_blocks(status);
  return status;
}

void GroupReplica::describe_members(proto::GroupStatus& status) const {
  const raft::Core& core = group.host().core();
  const raft::Configuration& now = core.configuration();
  const raft::Membership wanted = raft::membership_of(now);
  status.leader = core.self().node;
  status.term = core.term();
  status.moving = now.joint() || wanted.voters != now.voters ||
                  now != core.log().configuration_at(core.commit()) ||
                  group.state().tables().local().group().unconfirmed;
  // settled_at lets former members drop their state, which older leaders could not restore.
  if (!status.moving && now.learners.empty() &&
      group.state().tables().settings().settings.cluster_version >= metadata::kLocalGroupsVersion)
    status.settled_at = core.commit();
  for (const raft::Member& voter : wanted.voters) {
    proto::GroupVoter& row = status.voters.emplace_back();
    row.node = voter.node;
    row.store = voter.store;
    if (const auto* node = shared_.root.state().cluster_map().find(voter.node)) {
      row.name = node->name;
      row.zone = node->zone;
    }
    if (voter != core.self() && !core.is_heard(voter)) status.silent_members.push_back(voter.node);
  }
}

void GroupReplica::describe_blocks(proto::GroupStatus& status) const {
  const placement::ClusterMap& map = group.state().cluster_map();
  proto::RepairReport report = repair.report();
  report.absences.clear();
  report.rollback = rollback.own_evidence();
  report.unreadable_files = unreadable_files.paths();
  status.repair = std::move(report);
  for (const BlockId block : repair.unreadable()) status.unreadable_blocks.push_back(block);
  status.rollback_seen = rollback.seen().value;
  status.map_version = map.version();
  status.wants_heartbeats = chunk_work.wants_heartbeats() || reports.any_wanted();
  status.has_urgent_repairs = repair.has_urgent();
  status.releasing_bytes = deletion.releasing_bytes();
  for (const auto& [node, changed] : repair.unneeded()) status.unneeded.push_back({node, changed});
  for (const auto& [id, node] : map.nodes()) {
    const proto::FreeingReport freeing = deletion.freeing(id);
    if (freeing != proto::FreeingReport()) status.freeing.push_back({id, freeing});
  }
}

void GroupReplica::hear(const proto::GroupNews& news) {
  rollback.note_root_evidence(news.rollback, shared_.root.state().settings().incarnation);
  repair.hold(!rollback.trusted());
  repair.yield_to_urgent_group(
      std::ranges::any_of(news.groups, [this](const proto::GroupStatus& other) {
        return other.available && other.has_urgent_repairs && other.id != group.id();
      }));
  std::set<BlockId> unreadable;
  if (group.leading())
    unreadable.insert(news.unreadable_blocks.begin(), news.unreadable_blocks.end());
  unreadable_files.note_blocks_of_all_groups(std::move(unreadable));
  for (const proto::ChunkServerNews& server : news.servers) {
    const NodeId node = server.node;
    liveness.heard(node, std::chrono::milliseconds(server.silent_ms));
    group.space_pressure().note_waiting_writer(node, server.wanted_bytes, shared_.env.now());
    if (server.capacity_bytes > 0)
      repair.heard(node, {server.capacity_bytes, server.used_bytes}, server.serves_clients,
                   server.repair_bytes_per_second);
  }
}

// --- Calls of other leaders ---

bool GroupReplica::holds_export_of(const proto::GroupRequest& request) const {
  if (request.has_keep_export()) return exports.holds(request.keep_export());
  if (!request.has_export_part()) return false;
  const auto question = proto::decode_export(request.export_part());
  return question && exports.holds(question->id);
}

Task<Result<std::string>> GroupReplica::answer(proto::GroupRequest request) {
  using Request = proto::GroupRequest;
  if (request.has_lock()) {
    CO_TRY(asked, metadata::unpack<LockRequest>(request.lock()));
    CO_TRY(read_set, co_await participant.lock(std::move(asked)));
    co_return metadata::pack(read_set);
  }
  if (request.has_read() || request.has_stale_read()) {
    CO_TRY(asked, metadata::unpack<ReadRequest>(request.has_read() ? request.read()
                                                                   : request.stale_read()));
    CO_TRY(reply, co_await read_server.serve(std::move(asked)));
    co_return encode_read_reply(reply);
  }
  if (request.has_tree_snapshots())
    co_return co_await snapshot_server.serve_packed(request.tree_snapshots());
  if (request.has_step()) {
    CO_TRY(step, metadata::unpack<metadata::GroupStep>(request.step()));
    co_return as_empty_reply(co_await participant.take_step(std::move(step)));
  }
  if (request.has_decision()) {
    CO_TRY(question, metadata::unpack<DecisionQuestion>(request.decision()));
    CO_TRY(may, co_await coordinator.may_unlock(question));
    co_return metadata::pack(may);
  }
  if (!holds_export_of(request)) CO_TRY_VOID(co_await group.host().read_barrier());
  switch (request.call_case()) {
    case Request::kStatus: co_return to_wire(status());
    case Request::kHeartbeat: {
      proto::HeartbeatRequest heartbeat;
      CO_TRY_VOID(from_wire(request.heartbeat(), heartbeat));
      co_return co_await relayed_heartbeat(std::move(heartbeat));
    }
    case Request::kShardReport: {
      proto::ShardReportRequest page;
      CO_TRY_VOID(from_wire(request.shard_report(), page));
      CO_TRY(reply, co_await chunk_work.compare_page(std::move(page)));
      co_return to_wire(reply);
    }
    case Request::kBlockRows: co_return co_await block_rows(request.block_rows());
    case Request::kExportPart: {
      CO_TRY(question, proto::decode_export(request.export_part()));
      CO_TRY(part, exports.part(question));
      co_return proto::encode_export_part(part);
    }
    case Request::kKeepExport: co_return as_empty_reply(exports.keep(request.keep_export()));
    case Request::kMove: co_return co_await move(request.move());
    case Request::kHandOverTo:
      co_await hand_over(NodeId(request.hand_over_to()));
      co_return std::string();
    default:
      co_return fail(Code::kUnsupported, "this server does not know the request; upgrade it");
  }
}

// The group accepts no changes during a handover, so failed attempts are spaced out: a member whose
// disk hangs still answers, but would never take over.
Task<> GroupReplica::hand_over(NodeId successor) {
  const raft::Core& core = group.host().core();
  if (core.term() == handover_term_ && shared_.env.now() < next_handover_) co_return;
  if (group.leases().outwaits_earlier_term()) co_return;
  const std::vector<raft::Member> voters = core.configuration().voters;
  const auto voter = std::ranges::find(voters, successor, &raft::Member::node);
  if (voter == voters.end() || !core.is_heard(*voter)) co_return;
  const Term term = handover_term_ = core.term();
  next_handover_ = shared_.env.now() + kPauseAfterSlowSuccessor;
  if (co_await shared_.pace.would_be_slow(group.host(), successor) || !group.leads(term)) co_return;
  next_handover_ = shared_.env.now() + kPauseAfterFailedHandover;
  group.host().transfer_leadership(*voter);
}

// Without a root leader, as after its removal, this server learns of no new servers and addresses,
// and could not finish a move. So it hands over to a member that stays.
Task<> GroupReplica::hand_over_if_leaving(std::vector<raft::Member> staying) {
  const raft::Core& core = group.host().core();
  if (shared_.root.host().core().leader() || std::ranges::count(staying, core.self()) > 0)
    co_return;
  const auto heir = std::ranges::find_if(staying, [&](const raft::Member& voter) {
    return core.configuration().is_voter(voter) && core.is_heard(voter);
  });
  if (heir != staying.end()) co_await hand_over(heir->node);
}

Task<Result<std::string>> GroupReplica::relayed_heartbeat(proto::HeartbeatRequest request) {
  CO_TRY_VOID(co_await chunk_work.hear(request));
  proto::HeartbeatReply reply;
  co_await chunk_work.answer(request, reply);
  reply.report_wanted = reports.take_report_request(request.node, false);
  co_return to_wire(reply);
}

// Refuses if this group's cluster map is outdated: it could still place shards on a draining
// server.
Task<Result<std::string>> GroupReplica::block_rows(proto::BlockRowsRequest request) {
  if (group.state().cluster_map().version().value < request.map_version())
    co_return fail(Code::kUnavailable, "the group has not heard of the last change of servers");
  proto::BlockRowsReply reply;
  const auto add = [&](BlockId block, const metadata::BlockRow& row) {
    reply.add_blocks(block.value);
    reply.add_rows(metadata::encode(row));
  };
  reply.set_next(
      repair::visit_blocks(group.state(), BlockId(request.after()), group.budget(), add).value);
  reply.set_last_slot(group.state().tables().local().slots().last);
  co_return reply.SerializeAsString();
}

Task<Result<std::string>> GroupReplica::move(proto::MoveGroupRequest request) {
  raft::Membership wanted;
  for (const proto::GroupMember& voter : request.voters())
    wanted.voters.push_back({NodeId(voter.node()), StoreId(voter.store())});
  std::ranges::sort(wanted.voters);
  co_await hand_over_if_leaving(wanted.voters);  // the root leader then orders the move again
  const raft::Configuration& now = group.host().core().configuration();
  if (wanted.voters == raft::membership_of(now).voters) co_return std::string();
  // A move may replace an unfinished move. Even then no voter leaves before a new member votes.
  for (const raft::Member& voter : wanted.voters)
    if (!now.is_voter(voter)) wanted.successor = voter;

  CO_TRY_VOID(co_await group.host().change_membership(std::move(wanted)));
  co_return std::string();
}

}  // namespace dogfs::nodes
