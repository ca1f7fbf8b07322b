#include "nodes/metadata/other_groups.h"

#include <algorithm>
#include <set>

#include "core/env/nursery.h"
#include "core/proto/group_news.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/group_replica.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/partition/group_sums.h"
#include "nodes/transport/lost_group.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kGroupStatusLimit = waits::kSearch;
constexpr Duration kRelayLimit =
    waits::kInsideHeartbeat;  // short, since the chunk server's next heartbeat waits
constexpr Duration kGroupPageLimit = waits::kDiskAnswer;
constexpr size_t kUnreadableBlocksToldMax = 2000;
constexpr size_t kDirectoriesNamedMax = 20;
constexpr size_t kDirectoriesLookedAtMax = 10'000;

template <class Message>
Result<Message> parsed_answer(GroupId group, const Result<Buffer>& answer) {
  if (!answer)
    return fail(group_lost_error(group, fmt::format("metadata group {} does not answer: {}", group,
                                                    answer.error().message)));
  Message message;
  TRY_VOID(rpc::parse(*answer, message));
  return message;
}

void add_report(proto::RepairReport& sum, proto::RepairReport part) {
  using Report = proto::RepairReport;
  const auto has_margin = [](const Report& report) {
    return report.blocks > report.lost + report.unreadable + report.damaged;
  };
  if (has_margin(part))
    sum.margin = has_margin(sum) ? std::min(sum.margin, part.margin) : part.margin;
  for (const auto count :
       {&Report::blocks, &Report::at_risk, &Report::unreadable, &Report::lost, &Report::under_way,
        &Report::without_place, &Report::repaired, &Report::moving, &Report::balancing,
        &Report::without_room, &Report::damaged, &Report::failing, &Report::exposed})
    sum.*count += part.*count;
  for (const auto text : {&Report::trouble, &Report::exposed_to})
    if ((sum.*text).empty()) sum.*text = std::move(part.*text);
  sum.surveyed = sum.surveyed && part.surveyed;
  for (std::string& path : part.unreadable_files)
    if (sum.unreadable_files.size() < UnreadableFiles::kFilesMax &&
        std::ranges::count(sum.unreadable_files, path) == 0)
      sum.unreadable_files.push_back(std::move(path));
}

// Moves the heartbeat items that belong to other metadata groups into those groups' requests.
template <class Rows, class PartOf>
void split_by_group(Rows& rows, const GroupDirectory& directory, const PartOf& part_of) {
  Rows own;
  for (auto& row : rows) {
    const GroupId group = directory.group_of(slot_of(row.block));
    (group == kRootGroup ? own : part_of(group)).push_back(std::move(row));
  }
  rows = std::move(own);
}

}  // namespace

OtherGroups::OtherGroups(Env& env, GroupReplica& root, GroupDirectory& directory)
    : env_(env), root_(root), directory_(directory) {
  root_.repair.set_others([this](const placement::Node& node) { return can_spare_server(node); });
  root_.requests.set_others([this](metadata::ClusterStatus& status) { add_to(status); },
                            [this] { return refresh_statuses(); });
  root_.requests.set_current_space([this](placement::Node& node) {
    const repair::ServerSpace heard = root_.repair.last_report_of(node.id).space;
    if (!root_.group.leading() || heard.capacity_bytes == 0) return;
    node.capacity_bytes = heard.capacity_bytes;
    node.used_bytes = heard.used_bytes;
  });
}

std::vector<GroupId> OtherGroups::others() const {
  if (!directory_.partitioned()) return {};
  directory_.learn(root_.group.state().tables().local().slots());
  std::vector<GroupId> groups = directory_.groups();
  groups.erase(groups.begin());
  return groups;
}

// --- The state of the groups ---

void OtherGroups::take(const proto::GroupStatus& status) {
  directory_.note(status);
  if (status.id != kRootGroup && status.repair && !status.repair->rollback.empty())
    root_.rollback.note_group_evidence(status.repair->rollback,
                                       Incarnation(static_cast<uint16_t>(status.rollback_seen)));
}

proto::GroupNews OtherGroups::answer_status_report(const proto::GroupNews& news) {
  if (std::exchange(term_, root_.group.term()) != root_.group.term()) directory_.restart_timeouts();
  for (const proto::GroupStatus& status : news.groups) take(status);
  proto::GroupNews answer;
  bool urgent_elsewhere = false;
  for (const GroupId group : directory_.groups()) {
    const proto::GroupStatus status = directory_.status(group);
    proto::GroupStatus& row = answer.groups.emplace_back();
    row.id = status.id;
    row.last_slot = status.last_slot;
    row.available = status.available;
    row.term = status.term;
    row.moving = status.moving;
    row.settled_at = status.settled_at;
    row.has_urgent_repairs = status.has_urgent_repairs;
    for (const proto::GroupVoter& member : status.voters)
      if (group != kRootGroup) row.voters.push_back({.node = member.node});
    urgent_elsewhere |= group != kRootGroup && status.available && status.has_urgent_repairs;
  }
  root_.repair.yield_to_urgent_group(urgent_elsewhere);
  if (news.groups.empty()) return answer;
  answer.rollback = root_.rollback.evidence();
  share_unreadable_blocks(answer);
  for (const auto& [id, node] : root_.group.state().cluster_map().nodes()) {
    if (node.kind != placement::NodeKind::kChunk) continue;
    proto::ChunkServerNews& row = answer.servers.emplace_back();
    row.node = id;
    row.silent_ms = static_cast<uint64_t>(to_ms(root_.liveness.silence(id)));
    const Repair::ServerReport heard = root_.repair.last_report_of(id);
    row.capacity_bytes = heard.space.capacity_bytes;
    row.used_bytes = heard.space.used_bytes;
    row.serves_clients = heard.serves_clients;
    row.wanted_bytes = root_.group.space_pressure().wanted_bytes(id, env_.now());
    row.repair_bytes_per_second = root_.repair.bytes_per_second(id);
  }
  return answer;
}

void OtherGroups::share_unreadable_blocks(proto::GroupNews& answer) {
  std::set<BlockId> blocks = root_.repair.unreadable();
  for (const GroupId group : others())
    for (const BlockId block : directory_.last_status(group).unreadable_blocks)
      if (blocks.size() < kUnreadableBlocksToldMax) blocks.emplace(block);
  for (const BlockId block : blocks) answer.unreadable_blocks.push_back(block);
  root_.unreadable_files.note_blocks_of_all_groups(std::move(blocks));
}

// Repeats while replies reveal new groups. Does not wait for a group that has long been
// unresponsive.
Task<> OtherGroups::refresh_statuses() {
  for (std::set<GroupId> asked;;) {
    std::vector<GroupId> groups = others();
    std::erase_if(groups, [&](GroupId group) {
      const bool expected = directory_.available(group) || directory_.may_be_starting(group);
      return !asked.insert(group).second || !expected;
    });
    if (groups.empty()) co_return;
    co_await nursery(env_, [&](Nursery& questions) {
      for (const GroupId group : groups) questions.spawn(ask_status(group));
      return questions.join();
    });
  }
}

Task<> OtherGroups::ask_status(GroupId group) {
  proto::GroupRequest request;
  request.set_status(true);
  const auto status = parsed_answer<proto::GroupStatus>(
      group, co_await directory_.ask(group, std::move(request), kGroupStatusLimit));
  if (status)
    take(*status);
  else
    directory_.mark_suspect(group);
}

std::vector<proto::GroupStatus> OtherGroups::statuses() const {
  const raft::Configuration& servers = root_.group.host().core().configuration();
  std::vector<proto::GroupStatus> all{root_.status()};
  for (const GroupId group : others()) all.push_back(directory_.status(group));
  for (proto::GroupStatus& status : all) {
    status.counters.clear();
    status.all_counters = {};
    status.space = {};
    status.repair = {};
    status.unreadable_blocks = {};
    status.unneeded = {};
    status.freeing = {};
    if (!status.available) name_directories(status);
    // The GroupBalancer is about to replace a member that has left the root group.
    for (const proto::GroupVoter& member : status.voters)
      if (!servers.contains({member.node, member.store})) status.moving = true;
  }
  return all;
}

void OtherGroups::name_directories(proto::GroupStatus& status) const {
  const metadata::Tables& tables = root_.group.state().tables();
  const metadata::SlotRange slots{static_cast<uint16_t>(status.id.value),
                                  static_cast<uint16_t>(status.last_slot)};
  auto entry = tables.next_entry(metadata::kRootDirectory, "");
  for (size_t i = 0; entry && i < kDirectoriesLookedAtMax; ++i) {
    const metadata::SharedDirectory* shared = tables.local().shared(entry->dentry.id);
    if (shared != nullptr && shared->scope.meets(slots) && !entry->name.starts_with('.'))
      status.directories.push_back("/" + entry->name);
    if (status.directories.size() == kDirectoriesNamedMax) return;
    entry = tables.next_entry(metadata::kRootDirectory, entry->name);
  }
}

void OtherGroups::add_to(metadata::ClusterStatus& status) const {
  for (const GroupId group : others()) add_sums(directory_.last_status(group), status);
}

// The report counts as complete only if every group has reported, with the present cluster map.
void OtherGroups::add_to(proto::RepairReport& report) const {
  const MapVersion version = root_.group.state().cluster_map().version();
  for (const GroupId group : others()) {
    const proto::GroupStatus& told = directory_.last_status(group);
    const proto::RepairReport part = told.repair.value_or(proto::RepairReport());
    add_report(report, part);
    const bool behind = told.map_version < version && part.blocks == 0;
    if (behind || !directory_.available(group)) report.surveyed = false;
  }
}

void OtherGroups::add_to(proto::FreeingReport& freeing, NodeId node) const {
  for (const GroupId group : others())
    for (const proto::ServerFreeing& row : directory_.last_status(group).freeing)
      if (row.node == node) freeing.add(row.freeing);
}

uint64_t OtherGroups::releasing_bytes() const {
  uint64_t bytes = 0;
  for (const GroupId group : others())
    if (directory_.available(group)) bytes += directory_.last_status(group).releasing_bytes;
  return bytes;
}

bool OtherGroups::can_spare_server(const placement::Node& node) const {
  return std::ranges::all_of(others(), [&](GroupId group) {
    const proto::GroupStatus& told = directory_.last_status(group);
    return directory_.available(group) && told.last_slot == directory_.status(group).last_slot &&
           std::ranges::any_of(told.unneeded, [&](const proto::UnneededServer& row) {
             return row.node == node.id && row.changed == node.changed;
           });
  });
}

Result<void> OtherGroups::check_members_follow() const {
  const raft::Configuration& servers = root_.group.host().core().configuration();
  for (const GroupId group : others()) {
    const proto::GroupStatus& told = directory_.last_status(group);
    const auto stays = [&](const proto::GroupVoter& member) {
      return servers.contains({member.node, member.store});
    };
    if (!directory_.available(group) || told.moving || !std::ranges::all_of(told.voters, stays))
      return fail(Code::kUnavailable,
                  "metadata group {} is moving, or has no leader; try again when `dogfs admin "
                  "groups` shows it at rest",
                  group);
  }
  return {};
}

Result<void> OtherGroups::check_can_spare(const raft::Member& leaver) const {
  const raft::Core& core = root_.group.host().core();
  for (const GroupId group : others()) {
    const proto::GroupStatus& told = directory_.last_status(group);
    bool has_it = told.voters.empty();  // if the members are unknown, assume that the leaver is one
    size_t others_heard = 0;
    for (const proto::GroupVoter& row : told.voters) {
      const raft::Member member{row.node, row.store};
      const bool heard = core.configuration().contains(member) &&
                         (member == core.self() || core.has_just_answered(member));
      has_it = has_it || member.node == leaver.node;
      others_heard += heard && member.node != leaver.node ? 1 : 0;
    }
    // A group of one or two passes if all members answer: it is moved before the server leaves.
    const bool stays = others_heard > told.voters.size() / 2 ||
                       (told.voters.size() < 3 && told.silent_members.empty());
    if (has_it && (!stays || !directory_.available(group)))
      return fail(Code::kPrecondition,
                  "metadata group {} has no majority without node {}; start its unresponsive "
                  "members with their data directories first. `dogfs admin groups` names them",
                  group, leaver.node);
  }
  return {};
}

// --- Chunk servers ---

OtherGroups::Parts OtherGroups::take_parts(proto::HeartbeatRequest& request) const {
  Parts parts;
  const std::vector<GroupId> groups = others();
  if (groups.empty()) return parts;
  split_by_group(request.deleted, directory_,
                 [&](GroupId group) -> auto& { return parts[group].deleted; });
  split_by_group(request.verdicts, directory_,
                 [&](GroupId group) -> auto& { return parts[group].verdicts; });
  for (const GroupId group : groups) {
    const bool idle = !directory_.last_status(group).wants_heartbeats ||
                      !directory_.available(group) || !root_.rollback.trusted();
    if (idle && !parts.contains(group)) continue;
    proto::HeartbeatRequest& part = parts[group];
    part.node = request.node;
    part.report_due = request.report_due;
    part.repair_trouble = request.repair_trouble;
    part.unsalvageable = request.unsalvageable;
    part.latest_blocks = request.latest_blocks;
    part.rewrites = request.rewrites;
    part.working_on = request.working_on;
  }
  return parts;
}

Task<bool> OtherGroups::relay(Parts parts, proto::HeartbeatReply& reply) {
  bool recorded = true;
  if (parts.empty()) co_return recorded;
  co_await nursery(env_, [&](Nursery& relays) {
    for (auto& [group, part] : parts)
      relays.spawn(relay_to(group, std::move(part), reply, recorded));
    return relays.join();
  });
  co_return recorded;
}

Task<> OtherGroups::relay_to(GroupId group, proto::HeartbeatRequest part,
                             proto::HeartbeatReply& reply, bool& recorded) {
  const auto verdicts = static_cast<uint32_t>(part.verdicts.size());
  proto::GroupRequest request;
  request.set_heartbeat(to_wire(part));
  Result<proto::HeartbeatReply> answer = fail(Code::kUnavailable, "the group is silent");
  if (directory_.available(group))
    answer = parsed_answer<proto::HeartbeatReply>(
        group, co_await directory_.ask(group, std::move(request), kRelayLimit));
  recorded = recorded && (answer ? answer->verdicts_recorded : 0) == verdicts;
  if (!answer) co_return;
  if (!root_.rollback.trusted()) answer->orders = {};
  reply.add_work_of(*answer);
}

Task<Result<proto::ShardReportReply>> OtherGroups::compare_page(proto::ShardReportRequest page) {
  const bool alone = others().empty();
  const GroupId group = alone ? kRootGroup : directory_.group_of(slot_of(page.after.next()));
  if (group == kRootGroup) co_return co_await root_.chunk_work.compare_page(std::move(page));
  proto::GroupRequest request;
  request.set_shard_report(to_wire(page));
  co_return parsed_answer<proto::ShardReportReply>(
      group, co_await directory_.ask(group, std::move(request), kGroupPageLimit));
}

// Each answer says where the next group begins, so that no split hides a block.
Task<Result<void>> OtherGroups::visit_blocks(repair::VisitBlock visit) {
  const metadata::StateMachine& state = root_.group.state();
  uint32_t first = uint32_t{state.tables().local().slots().last} + 1;
  for (uint64_t after = 0; first < metadata::kSlots;) {
    const GroupId group(first);
    CO_TRY_VOID(directory_.check_not_missed(group));
    proto::GroupRequest request;
    request.mutable_block_rows()->set_after(after);
    request.mutable_block_rows()->set_map_version(state.cluster_map().version().value);
    CO_TRY(page, parsed_answer<proto::BlockRowsReply>(
                     group, co_await directory_.ask(group, std::move(request), kGroupPageLimit)));
    for (int i = 0; i < std::min(page.blocks_size(), page.rows_size()); ++i) {
      CO_TRY(row, metadata::decode<metadata::BlockRow>(page.rows(i)));
      visit(BlockId(page.blocks(i)), row);
    }
    after = page.next();
    if (after == 0) first = std::max(first, page.last_slot()) + 1;
  }
  co_return Result<void>();
}

}  // namespace dogfs::nodes
