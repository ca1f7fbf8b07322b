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
#include "nodes/metadata/raft/snapshot_pieces.h"
#include "nodes/metadata/raft/stored_log.h"
#include "nodes/metadata/security/trust/survivor_keys.h"
#include "nodes/server/data_directory.h"

namespace dogfs::nodes {
namespace {

struct SurvivingServer {
  const SurvivingDirectory* directory = nullptr;
  chunk::StoreIdentity identity;
  StoredLogs logs;
  bool is_marked = false;        // an interrupted recovery has marked this directory
  std::set<GroupId> tombstones;  // these groups have moved away, and left no state

  raft::Log log_of(GroupId group) const { return raft::Log(raft::Recovered(logs.at(group))); }
  raft::Member self() const { return {identity.node, identity.store}; }
  wal::SnapshotPlace snapshots_of(GroupId group) const {
    return {kSnapshotDirectory, identity.cluster, identity.store, group};
  }
  Result<void> run(const DirectoryWork& work) const {
    const auto done = directory->run(work);
    return done ? done : fail(done.error().in(directory->name));
  }
};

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

Task<Result<void>> read_server(Env& env, SurvivingServer& server) {
  CO_TRY(survivor, co_await inspect_survivor(env));
  server.identity = {survivor.cluster, survivor.self.node, survivor.self.store};
  CO_TRY(logs, co_await read_stored_logs(env, server.identity));
  server.logs = std::move(logs);
  for (const auto& [id, log] : server.logs) {
    if (id == kRootGroup || !log.snapshot.last.index) continue;
    // replay() reports a file that cannot be opened.
    const auto file =
        co_await wal::SnapshotFile::open(env, server.snapshots_of(id), log.snapshot.last.index);
    if (file && is_tombstone(**file)) server.tombstones.insert(id);
  }
  CO_TRY(files, co_await env.disk().list(""));
  server.is_marked = std::ranges::count(files, kRecoveringFile, &DirectoryEntry::name) > 0;
  co_return Result<void>();
}

Result<std::vector<SurvivingServer>> read_servers(
    const std::vector<SurvivingDirectory>& directories) {
  std::vector<SurvivingServer> servers;
  for (const SurvivingDirectory& directory : directories) {
    SurvivingServer server{.directory = &directory, .identity = {}, .logs = {}};
    TRY_VOID(server.run([&server](Env& env) { return read_server(env, server); }));
    for (const SurvivingServer& other : servers) {
      if (other.identity.cluster != server.identity.cluster)
        return fail(Code::kInvalid, "{} and {} belong to different clusters; name those of one",
                    other.directory->name, directory.name);
      if (other.identity.node == server.identity.node)
        return fail(Code::kInvalid, "{} and {} both belong to node {}; name only the newer one",
                    other.directory->name, directory.name, server.identity.node);
    }
    servers.push_back(std::move(server));
  }
  std::ranges::sort(servers, {}, &SurvivingServer::self);
  return servers;
}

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
      if (log.configuration().contains(server.self())) group.members.push_back(&server);
    }
  }
  for (auto& [id, group] : groups) {
    if (group.members.empty()) group.holders.clear();
    std::ranges::sort(group.holders, std::greater(), [id](const SurvivingServer* server) {
      const raft::LogPosition last = server->log_of(id).last();
      return std::tuple(last.term, last.index, ~server->identity.node.value);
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

bool is_damage(const Error& error) { return error.is(Code::kCorrupt) || error.is(Code::kNotFound); }

using AfterEntry = std::function<Result<void>(const raft::Entry&)>;

Task<Result<void>> replay(Env& env, const SurvivingServer* holder, GroupId id,
                          metadata::StateMachine& machine, AfterEntry after_entry) {
  const SurvivingServer& server = *holder;
  const raft::Recovered& log = server.logs.at(id);
  if (const LogIndex index = log.snapshot.last.index) {
    CO_TRY(file, co_await wal::SnapshotFile::open(env, server.snapshots_of(id), index));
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

// If the best log is damaged, the next best is used.
Result<void> load_group(SurvivingGroups& groups, GroupStates& states, GroupId id) {
  SurvivingGroup& group = groups.at(id);
  const auto after_entry = [&](const raft::Entry& entry) {
    return take_child(groups, states, id, entry);
  };
  for (const SurvivingServer* holder : group.holders) {
    metadata::StateMachine& machine = states[id] = {};
    const auto done =
        holder->run([&](Env& env) { return replay(env, holder, id, machine, after_entry); });
    if (!done && (holder == group.holders.back() || !is_damage(done.error()))) return done;
    if (!done) {
      group.warnings.push_back(fmt::format("a copy is left out: {}", done.error().message));
      continue;
    }
    group.last = holder->log_of(id).last();
    if (std::ranges::count(group.members, holder) == 0)
      group.warnings.push_back(
          fmt::format("it had left {} by then, and may have gone on elsewhere for long",
                      holder->directory->name));
    break;
  }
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
    if (!done && !is_damage(done.error())) return fail(done.error());
    if (done) return machine.settings().incarnation;
  }
  return Incarnation();
}

// Terms and indexes do not compare across a recovery. An interrupted recovery has marked all
// servers.
Result<void> check_one_history(const std::vector<SurvivingServer>& servers) {
  std::vector<std::pair<Incarnation, const SurvivingServer*>> all;
  for (const SurvivingServer& server : servers) {
    TRY(incarnation, incarnation_in(server));
    all.emplace_back(incarnation, &server);
  }
  const auto [latest, current] =
      std::ranges::max(all, {}, [](const auto& each) { return each.first; });
  for (const auto& [incarnation, server] : all)
    if (incarnation && incarnation < latest && !server->is_marked)
      return fail(Code::kPrecondition,
                  "{} is from before a recovery or an import that {} has seen, so their logs "
                  "cannot be compared. Nothing was changed. Leave {} out",
                  server->directory->name, current->directory->name, server->directory->name);
  return {};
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

Task<Result<void>> mark_directory(Env& env) {
  CO_TRY_VOID(co_await env.disk().open(kRecoveringFile, OpenMode::kAlways));
  co_return co_await env.disk().sync_directory("");
}

Task<Result<void>> unmark_directory(Env& env) {
  CO_TRY_VOID(co_await env.disk().remove(kRecoveringFile));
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

Task<Result<void>> write_groups(Env& env, SurvivingServer& server, SurvivingGroups& groups,
                                GroupStates& states) {
  std::map<GroupId, raft::PersistRequest> records;
  for (const auto& [id, group] : groups) {
    if (std::ranges::count(group.members, &server) == 0) continue;
    CO_TRY_VOID(co_await write_state(env, server.snapshots_of(id), group.beginning,
                                     states.at(id).freeze()));
    records[id] = {.hard_state = raft::HardState{group.beginning.last.term, {}},
                   .snapshot = group.beginning};
  }
  co_return co_await begin_anew(env, server.identity, std::move(records));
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
  if (changes.empty()) lines.emplace_back("the groups agree with each other");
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

}  // namespace

Result<std::vector<std::string>> recover_cluster(const std::vector<SurvivingDirectory>& directories,
                                                 bool dry_run, const BeforeWriting& before_writing,
                                                 bool force) {
  TRY(servers, read_servers(directories));
  SurvivingGroups groups = find_groups(servers);
  TRY(states, load_groups(groups));
  const bool repeats = std::ranges::any_of(servers, &SurvivingServer::is_marked);
  if (states.empty() ||
      (states.size() == 1 && !states.begin()->second.tables().local().partitioned())) {
    if (repeats)
      return fail(Code::kPrecondition,
                  "a recovery of several groups was cut off; name the same directories again");
    if (servers.size() == 1) {
      TRY(keys, describe_keys(servers, states, !dry_run && !force));
      return recover_one_group(servers.front(), states, dry_run, keys);
    }
    return fail(Code::kInvalid,
                "the cluster has one metadata group; name only the directory with the latest log, "
                "which --dry-run shows for each");
  }
  TRY_VOID(check_one_history(servers));
  TRY(keys, describe_keys(servers, states, !dry_run && !force));
  auto reunion = metadata::reconcile_groups(states);
  if (!reunion)
    return fail(reunion.error().code,
                "{}. Nothing was changed. Name the directories of all metadata servers that are "
                "left, or import the last export into a new cluster",
                reunion.error().message);
  for (auto& [id, tables] : reunion->groups)
    states.at(id) = {std::move(tables), groups.at(id).beginning.last.index};
  std::vector<std::string> lines = describe_groups(groups, std::move(reunion->changes));
  add_master_key_line(states, lines);
  lines.insert(lines.end(), keys.begin(), keys.end());
  if (repeats) lines.emplace_back("the run that was cut off may have made the changes it printed");
  if (dry_run) return lines;
  if (before_writing) TRY_VOID(before_writing(lines));

  for (const SurvivingServer& server : servers) TRY_VOID(server.run(mark_directory));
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
