#include "nodes/metadata/membership/group_recovery.h"

#include <algorithm>
#include <set>
#include <tuple>

#include <fmt/ranges.h>

#include "core/base/limits.h"
#include "core/env/disk.h"
#include "core/namespace/recovery/reconciled_groups.h"
#include "core/namespace/rules/cluster/trust_rows.h"
#include "core/namespace/rules/encryption/key_ring.h"
#include "core/proto/namespace_codec.h"
#include "core/raft/log.h"
#include "core/raft/record.h"
#include "nodes/metadata/membership/forced_recovery.h"
#include "nodes/metadata/membership/surviving_servers.h"
#include "nodes/metadata/raft/snapshot_pieces.h"
#include "nodes/metadata/raft/stored_log.h"
#include "nodes/metadata/security/trust/survivor_keys.h"
#include "nodes/server/data_directory.h"

namespace dogfs::nodes {
namespace {

struct SurvivingGroup {
  std::vector<const SurvivingServer*> holders;  // servers with a log, member or not; best first
  std::vector<const SurvivingServer*> members;
  raft::LogPosition last;  // the end of the log that the group continues from
  std::vector<std::string> warnings;
  // The group's new starting position: above the log of every survivor, member or not.
  raft::SnapshotMeta beginning;
};

using SurvivingGroups = std::map<GroupId, SurvivingGroup>;
using GroupStates = std::map<GroupId, metadata::StateMachine>;

// A server that a group has left may keep a state of long ago. That state is used only if it is
// newer than that of a survivor who still takes itself for a member.
SurvivingGroups find_groups(const std::vector<SurvivingServer>& servers) {
  SurvivingGroups groups;
  for (const SurvivingServer& server : servers) {
    for (const auto& [id, recovered] : server.logs) {
      const raft::Log log = server.log_of(id);
      SurvivingGroup& group = groups[id];
      raft::LogPosition& next = group.beginning.last;
      next.term = std::max(next.term, recovered.hard_state.term.next());
      next.index = std::max(next.index, log.last().index.next());
      if (!log.last().index || server.tombstones.contains(id)) continue;
      group.holders.push_back(&server);
      if (server.is_member(id, log.configuration())) group.members.push_back(&server);
    }
  }
  for (auto& [id, group] : groups) {
    if (group.members.empty()) group.holders.clear();
    std::ranges::sort(group.holders, std::greater(), [&](const SurvivingServer* server) {
      const raft::LogPosition last = server->log_of(id).last();
      return std::tuple(last.term, last.index, std::ranges::count(group.members, server),
                        ~server->identity.node.value);
    });
  }
  return groups;
}

Result<metadata::StateMachine> state_in(const metadata::Snapshot& snapshot) {
  metadata::StateMachine machine;
  auto restore = machine.begin_restore();
  std::string position;
  while (const auto piece = snapshot.next_piece(position, limits::kSnapshotChunkBytes))
    TRY_VOID(restore.add(*piece));
  TRY_VOID(restore.finish());
  return machine;
}

// Adds a split-off group of which no survivor has a log, with the state that the split gave it.
Result<void> take_child(SurvivingGroups& groups, GroupStates& states, GroupId parent,
                        const raft::Entry& entry) {
  metadata::StateMachine& machine = states.at(parent);
  const auto rows = machine.take_split();
  if (!rows) return {};
  const GroupId id = machine.tables().local().group().unconfirmed;
  SurvivingGroup& child = groups[id];
  if (!child.holders.empty()) return {};
  const bool has_left = std::ranges::any_of(groups.at(parent).members, [id](const auto* server) {
    const auto log = server->logs.find(id);
    return log != server->logs.end() && log->second.snapshot.last.index;
  });
  if (has_left) return {};
  TRY(state, state_in(*rows));
  states[id] = std::move(state);
  child.last = entry.position();
  child.members = groups.at(parent).members;
  raft::LogPosition& next = child.beginning.last;
  next.term = std::max(next.term, entry.term.next());
  next.index = std::max(next.index, entry.index.next());
  return {};
}

using AfterEntry = std::function<Result<void>(const raft::Entry&)>;

// `env` has the directory of the log's snapshot.
Task<Result<void>> replay(Env& env, const SurvivingServer* holder, GroupId id,
                          metadata::StateMachine& machine, AfterEntry after_entry) {
  const SurvivingServer& server = *holder;
  const raft::Recovered& log = server.logs.at(id);
  if (const LogIndex index = log.snapshot.last.index) {
    CO_TRY(file, co_await wal::SnapshotFile::open(env, server.source_of(id).place, index));
    auto restore = machine.begin_restore();
    CO_TRY_VOID(co_await read_pieces(*file, [&restore](auto piece) { return restore.add(piece); }));
    CO_TRY_VOID(restore.finish());
  }
  for (const raft::Entry& entry : log.entries) {
    if (entry.kind != raft::EntryKind::kNormal) continue;
    CO_TRY(command, proto::decode_command(entry.payload.text()));
    std::ignore = machine.apply(entry.index, command);
    CO_TRY_VOID(after_entry(entry));
  }
  co_return Result<void>();
}

Result<void> load_group(SurvivingGroups& groups, GroupStates& states, GroupId id) {
  SurvivingGroup& group = groups.at(id);
  if (group.holders.empty()) return {};
  const auto after_entry = [&](const raft::Entry& entry) {
    return take_child(groups, states, id, entry);
  };
  const SurvivingServer* holder = group.holders.front();
  const SurvivingDirectory& source = *holder->source_of(id).directory;
  metadata::StateMachine& machine = states[id] = {};
  const auto done =
      source.run([&](Env& env) { return replay(env, holder, id, machine, after_entry); });
  if (!done) return fail(done.error().in(source.name));
  group.last = holder->log_of(id).last();
  if (std::ranges::count(group.members, holder) == 0)
    group.warnings.push_back(
        fmt::format("it had left {} by then, and may have gone on elsewhere for long",
                    holder->directory->name));
  return {};
}

Task<Result<void>> replay_alone(Env& env, const SurvivingServer* holder, GroupId id,
                                metadata::StateMachine& machine) {
  return replay(env, holder, id, machine, [&machine](const raft::Entry&) {
    std::ignore = machine.take_split();
    return Result<void>();
  });
}

// Each forced recovery raises the incarnation. Returns 0 if the server has no intact state.
Result<Incarnation> incarnation_in(const SurvivingServer& server) {
  for (const auto& [id, log] : server.logs) {
    if (server.tombstones.contains(id)) continue;
    metadata::StateMachine machine;
    const auto done =
        server.run([&, id](Env& env) { return replay_alone(env, &server, id, machine); });
    if (!done && !is_lost_or_corrupt(done.error())) return fail(done.error());
    if (done) return machine.settings().incarnation;
  }
  return Incarnation();
}

// Terms and indexes do not compare across a recovery. An interrupted recovery has marked all
// servers, and a damaged log may end before the entry that raised its incarnation. Returns the
// latest incarnation.
Result<Incarnation> check_one_history(const std::vector<SurvivingServer>& servers) {
  std::vector<std::pair<Incarnation, const SurvivingServer*>> all;
  for (const SurvivingServer& server : servers) {
    TRY(incarnation, incarnation_in(server));
    all.emplace_back(incarnation, &server);
  }
  const auto [latest, current] =
      std::ranges::max(all, {}, [](const auto& each) { return each.first; });
  for (const auto& [incarnation, server] : all)
    if (incarnation && incarnation < latest && !server->is_marked() && !server->is_damaged())
      return fail(Code::kPrecondition,
                  "{} is from before a recovery or an import that {} has seen, so their logs "
                  "cannot be compared. Nothing was changed. Leave {} out",
                  server->directory->name, current->directory->name, server->directory->name);
  return latest;
}

Result<GroupStates> load_groups(SurvivingGroups& groups) {
  GroupStates states;
  for (const auto& [id, group] : groups)  // a child has a higher id, and so is visited later
    TRY_VOID(load_group(groups, states, id));
  std::erase_if(groups, [&states](const auto& group) { return !states.contains(group.first); });
  for (auto& [id, group] : groups)
    for (const SurvivingServer* member : group.members)
      group.beginning.configuration.voters.push_back(member->self());
  return states;
}

Task<Result<void>> mark_directory(Env& env, const char* mark) {
  CO_TRY_VOID(co_await env.disk().open(mark, OpenMode::kAlways));
  co_return co_await env.disk().sync_directory("");
}

Task<Result<void>> unmark_directory(Env& env) {
  for (const char* mark : {kRecoveringFile, kRecoveringOneGroupFile}) {
    const auto removed = co_await env.disk().remove(mark);
    if (!removed && !removed.error().is(Code::kNotFound)) co_return removed;
  }
  co_return co_await env.disk().sync_directory("");
}

Task<Result<void>> write_state(Env& env, wal::SnapshotPlace place, raft::SnapshotMeta meta,
                               metadata::Snapshot state) {
  CO_TRY(writer, co_await wal::SnapshotWriter::begin(env, std::move(place), meta.last.index,
                                                     raft::encode_snapshot_meta(meta)));
  std::string position;
  while (const auto piece = state.next_piece(position, limits::kSnapshotChunkBytes))
    CO_TRY_VOID(co_await writer->append(framed_piece(*piece)));
  co_return co_await writer->publish();
}

// A damaged directory gets a new log, which counts once the identity is back.
Task<Result<void>> write_groups(Env& env, SurvivingServer& server, SurvivingGroups& groups,
                                GroupStates& states) {
  if (server.is_damaged()) CO_TRY_VOID(co_await clear_for_new_log(env));
  std::map<GroupId, raft::PersistRequest> records;
  for (const auto& [id, group] : groups) {
    if (std::ranges::count(group.members, &server) == 0) continue;
    CO_TRY_VOID(co_await write_state(env, server.snapshots_of(id), group.beginning,
                                     states.at(id).freeze()));
    records[id] = {.hard_state = raft::HardState{group.beginning.last.term, {}},
                   .snapshot = group.beginning};
  }
  CO_TRY_VOID(co_await begin_anew(env, server.identity, std::move(records)));
  if (server.is_damaged()) CO_TRY_VOID(co_await write_identity(env, server.identity));
  co_return Result<void>();
}

// Names the servers that the recovery abandons. The root group's members are all metadata servers.
std::string given_up(const SurvivingGroup& root) {
  std::string text;
  const raft::Log log = root.holders.front()->log_of(kRootGroup);
  for (const raft::Member& member : log.configuration().members())
    if (std::ranges::count(root.members, member, &SurvivingServer::self) == 0)
      text += fmt::format("node {} with store {:016x}, ", member.node, member.store.value);
  return text + (text.empty() ? "" : "and ") + "any other metadata server";
}

std::vector<std::string> describe_groups(const SurvivingGroups& groups,
                                         std::vector<std::string> changes) {
  std::vector<std::string> lines;
  for (const auto& [id, group] : groups) {
    std::vector<NodeId> voters;
    voters.reserve(group.members.size());
    for (const SurvivingServer* member : group.members) voters.push_back(member->identity.node);
    lines.push_back(fmt::format("group {} goes on from entry {} of term {}, on node {}", id,
                                group.last.index, group.last.term, fmt::join(voters, ", ")));
    for (const std::string& warning : group.warnings)
      lines.push_back(fmt::format("group {}: {}", id, warning));
  }
  lines.emplace_back("lost: whatever a group acknowledged after that entry");
  if (changes.empty() && groups.size() > 1) lines.emplace_back("the groups agree with each other");
  std::ranges::move(changes, std::back_inserter(lines));
  lines.push_back("given up, and never to be started again with their directories: " +
                  given_up(groups.at(kRootGroup)));
  lines.emplace_back("then: start the survivors, and let others join with empty directories");
  return lines;
}

// Adds a note on master keys to the plan, before its last line. A key rotation may be among the
// lost entries, so the key ring may need a former master key again.
void add_master_key_line(const GroupStates& states, std::vector<std::string>& lines) {
  std::set<uint64_t> masters;
  for (const auto& [id, state] : states)
    for (const metadata::RingKey& row : metadata::key_ring(state.tables()))
      masters.insert(row.master);
  if (masters.empty()) return;
  lines.insert(lines.end() - 1,
               fmt::format("encrypted files need master key {:016x}, which may be a former key: "
                           "erase no key file of any server until dogfs admin key rotate-master "
                           "has succeeded",
                           fmt::join(masters, " and ")));
}

// kPrecondition if a survivor would be locked out and `refuses` is set.
Result<std::vector<std::string>> describe_keys(const std::vector<SurvivingServer>& servers,
                                               const GroupStates& states, bool refuses) {
  std::vector<std::string> lines;
  if (!states.contains(kRootGroup)) return lines;
  const metadata::Tables& root = states.at(kRootGroup).tables();
  for (const SurvivingServer& server : servers)
    TRY_VOID(server.run(
        [&](Env& env) { return check_survivor_key(env, &root, server.identity.node, lines); }));
  if (refuses && !lines.empty())
    return fail(Code::kPrecondition, "{}. Nothing was changed. To go on, add --force",
                fmt::join(lines, "; "));
  std::ranges::move(keys_after_recovery(root), std::back_inserter(lines));
  return lines;
}

Result<std::vector<std::string>> recover_one_group(const SurvivingServer& server,
                                                   const GroupStates& states, bool dry_run,
                                                   const std::vector<std::string>& keys) {
  Survivor survivor;
  TRY_VOID(server.run([&](Env& env) {
    return [](Task<Result<Survivor>> task, Survivor& out) -> Task<Result<void>> {
      CO_TRY(found, co_await std::move(task));
      out = std::move(found);
      co_return Result<void>();
    }(dry_run ? inspect_survivor(env) : recover_from(env), survivor);
  }));
  std::vector<std::string> lines = describe(survivor);
  add_master_key_line(states, lines);
  lines.insert(lines.end(), keys.begin(), keys.end());
  return lines;
}

struct LoadedCluster {
  SurvivingGroups groups;
  GroupStates states;
  std::vector<std::string> damage;  // lines for the plan; empty if all directories are intact

  bool has_one_group() const {
    return states.empty() ||
           (states.size() == 1 && !states.begin()->second.tables().local().partitioned());
  }
};

// kPrecondition if damage costs entries and `refuses_loss` is set.
Result<LoadedCluster> load_cluster(std::vector<SurvivingServer>& servers, bool refuses_loss) {
  TRY(incarnation, servers.size() > 1 ? check_one_history(servers) : Incarnation());
  LoadedCluster cluster;
  for (const SurvivingServer& server : servers)
    if (server.is_damaged())
      cluster.damage.push_back(fmt::format("{} is damaged, and its intact entries are used: {}",
                                           server.directory->name, server.damage));
  TRY(merged, cluster.damage.empty() ? MergeOutcome() : merge_logs(servers));
  if (refuses_loss && !merged.losses.empty())
    return fail(Code::kPrecondition,
                "{}. Nothing was changed. Name the directories of all metadata servers, damaged or "
                "not. To accept the loss, add --force",
                fmt::join(merged.losses, "; "));
  std::ranges::move(merged.losses, std::back_inserter(cluster.damage));
  cluster.groups = find_groups(servers);
  for (const auto& [id, highest] : merged.highest) {
    LogIndex& next = cluster.groups[id].beginning.last.index;
    next = std::max(next, highest.next());
  }
  TRY(states, load_groups(cluster.groups));
  cluster.states = std::move(states);
  const auto is_outdated = [&](const auto& state) {
    return state.second.settings().incarnation < incarnation;
  };
  if (!cluster.damage.empty() && std::ranges::all_of(cluster.states, is_outdated))
    return fail(Code::kPrecondition,
                "a damaged directory is from before a recovery or an import that another directory "
                "has seen. Nothing was changed. Leave the older directory out");
  return cluster;
}

// Raises the incarnation, and makes the groups agree. Returns the changes, in lines for a person.
Result<std::vector<std::string>> prepare_states(LoadedCluster& cluster) {
  auto& [groups, states, damage] = cluster;
  if (cluster.has_one_group()) {
    if (!states.contains(kRootGroup) || !states.at(kRootGroup).settings().cluster)
      return fail(Code::kPrecondition,
                  "the logs end before the cluster was created. Nothing was changed. Import the "
                  "last export into a new cluster");
    metadata::Command raise;
    raise.operation = metadata::RaiseIncarnation{};
    TRY_VOID(states.at(kRootGroup).apply(groups.at(kRootGroup).beginning.last.index, raise));
    return std::vector<std::string>();
  }
  auto reunion = metadata::reconcile_groups(states);
  if (!reunion)
    return fail(reunion.error().code,
                "{}. Nothing was changed. Name the directories of all metadata servers that are "
                "left, or import the last export into a new cluster",
                reunion.error().message);
  for (auto& [id, tables] : reunion->groups)
    states.at(id) = {std::move(tables), groups.at(id).beginning.last.index};
  return std::move(reunion->changes);
}

}  // namespace

Result<std::vector<std::string>> recover_cluster(const std::vector<SurvivingDirectory>& directories,
                                                 bool dry_run, const BeforeWriting& before_writing,
                                                 bool force) {
  TRY(servers, read_servers(directories));
  TRY(cluster, load_cluster(servers, !dry_run && !force));
  auto& [groups, states, damage] = cluster;
  const bool one_group = cluster.has_one_group();
  const bool repeats = std::ranges::any_of(servers, &SurvivingServer::is_marked);
  if (one_group &&
      std::ranges::count(servers, std::string(kRecoveringFile), &SurvivingServer::mark) > 0)
    return fail(Code::kPrecondition,
                "a recovery of several groups was cut off; name the same directories again");
  TRY(keys, describe_keys(servers, states, !dry_run && !force));
  if (one_group && servers.size() == 1 && damage.empty() && !repeats)
    return recover_one_group(servers.front(), states, dry_run, keys);
  TRY(changes, prepare_states(cluster));
  std::vector<std::string> lines = describe_groups(groups, std::move(changes));
  lines.insert(lines.begin(), damage.begin(), damage.end());
  add_master_key_line(states, lines);
  lines.insert(lines.end(), keys.begin(), keys.end());
  if (repeats) lines.emplace_back("the run that was cut off may have made the changes it printed");
  if (dry_run) return lines;
  if (before_writing) TRY_VOID(before_writing(lines));

  const char* mark = one_group ? kRecoveringOneGroupFile : kRecoveringFile;
  for (const SurvivingServer& server : servers)
    TRY_VOID(server.run([mark](Env& env) { return mark_directory(env, mark); }));
  for (SurvivingServer& server : servers)
    TRY_VOID(server.run([&](Env& env) { return write_groups(env, server, groups, states); }));
  for (const SurvivingServer& server : servers) TRY_VOID(server.run(unmark_directory));
  return lines;
}

Task<Result<trust::State>> read_stored_trust(Env& env) {
  CO_TRY(identity, co_await identity_of_log(env));
  CO_TRY(logs, co_await read_stored_logs(env, identity));
  const SurvivingServer server{.identity = identity, .logs = std::move(logs)};
  metadata::StateMachine machine;
  CO_TRY_VOID(co_await replay_alone(env, &server, kRootGroup, machine));
  const uint64_t version = metadata::trust_version(machine.tables());
  if (version == 0) co_return trust::State();
  co_return trust::State::from_rows(version, metadata::trust_rows(machine.tables()));
}

}  // namespace dogfs::nodes
