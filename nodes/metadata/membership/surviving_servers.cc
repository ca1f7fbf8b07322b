#include "nodes/metadata/membership/surviving_servers.h"

#include <algorithm>
#include <utility>

#include "core/env/disk.h"
#include "nodes/metadata/membership/forced_recovery.h"
#include "nodes/metadata/raft/snapshot_pieces.h"

namespace dogfs::nodes {
namespace {

Task<Result<void>> read_intact_server(Env& env, SurvivingServer& server) {
  CO_TRY(survivor, co_await inspect_survivor(env));
  server.identity = {survivor.cluster, survivor.self.node, survivor.self.store};
  CO_TRY(logs, co_await read_stored_logs(env, server.identity));
  for (const auto& [id, log] : logs) {
    if (id == kRootGroup || !log.snapshot.last.index) continue;
    CO_TRY(file,
           co_await wal::SnapshotFile::open(env, server.snapshots_of(id), log.snapshot.last.index));
    CO_TRY_VOID(co_await file->verify());
    if (is_tombstone(*file)) server.tombstones.insert(id);
  }
  server.logs = std::move(logs);
  co_return Result<void>();
}

// Returns `refusal` unless damage explains it, and entries are left.
Task<Result<void>> read_damaged_server(Env& env, SurvivingServer& server, Error refusal) {
  if (!is_lost_or_corrupt(refusal) && !refusal.is(Code::kPrecondition)) co_return fail(refusal);
  auto found = co_await salvage_logs(env);
  if (!found) co_return fail(found.error().is(Code::kNotFound) ? refusal : found.error());
  CO_TRY(present, co_await known_identity(env));
  const bool is_set_aside = present != found->identity;
  if (!is_set_aside && !is_lost_or_corrupt(refusal)) co_return fail(refusal);
  server.identity = found->identity;
  server.damage = is_set_aside ? fmt::format("its log was set aside, below damaged-{:016x}",
                                             server.identity.store.value)
                               : refusal.message;
  server.salvaged = std::move(found->groups);
  for (const auto& [id, group] : server.salvaged) {
    if (auto log = group.log(id)) server.logs[id] = *std::move(log);
    server.sources[id] = {server.directory, group.place};
  }
  co_return Result<void>();
}

Task<Result<void>> read_server(Env& env, SurvivingServer& server) {
  if (const auto intact = co_await read_intact_server(env, server); !intact)
    CO_TRY_VOID(co_await read_damaged_server(env, server, intact.error()));
  CO_TRY(files, co_await env.disk().list(""));
  for (const DirectoryEntry& file : files)
    if (file.name == kRecoveringFile || file.name == kRecoveringOneGroupFile)
      server.mark = file.name;
  co_return Result<void>();
}

// An intact server contributes the logs that it would start from.
void offer_intact_logs(SurvivingServer& server) {
  for (const auto& [id, log] : server.logs) {
    SalvagedGroup& group = server.salvaged[id];
    group.records.add(log.hard_state, 0);
    group.records.add(log.snapshot, 0);
    group.records.add(log.entries, 0);
    if (!server.tombstones.contains(id)) group.snapshot = log.snapshot;
  }
}

struct PooledGroup {
  SalvagedGroup pieces;
  SnapshotSource source;
};

Result<std::map<GroupId, PooledGroup>> pool_groups(std::vector<SurvivingServer>& servers) {
  std::map<GroupId, PooledGroup> pools;
  for (SurvivingServer& server : servers) {
    if (!server.is_damaged()) offer_intact_logs(server);
    for (const auto& [id, own] : std::exchange(server.salvaged, {})) {
      auto& [pieces, source] = pools[id];
      if (const auto added = pieces.records.absorb(own.records); !added)
        return fail(Code::kPrecondition,
                    "{} has another history than the other directories: in group {}, {}. Nothing "
                    "was changed. Leave out the directories from before the last recovery",
                    server.directory->name, id, added.error().message);
      if (own.snapshot.last.index < pieces.snapshot.last.index) continue;
      pieces.snapshot = own.snapshot;
      source = server.source_of(id);
    }
  }
  return pools;
}

}  // namespace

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

Result<MergeOutcome> merge_logs(std::vector<SurvivingServer>& servers) {
  TRY(pools, pool_groups(servers));
  MergeOutcome outcome;
  for (const auto& [id, pool] : pools) {
    const raft::LogPosition latest = pool.pieces.records.latest();
    const auto merged = pool.pieces.log(id);
    if (!merged && !latest.index) continue;  // the group has just split off
    if (!merged)
      return fail(Code::kCorrupt,
                  "no directory has an intact Raft snapshot of group {}, or the beginning of its "
                  "log. Nothing was changed. Name the directories of all metadata servers, or "
                  "import the last export into a new cluster",
                  id);
    const raft::Log log{raft::Recovered(*merged)};
    outcome.highest[id] = pool.pieces.records.highest();
    if (raft::is_behind(log.last(), latest))
      outcome.losses.push_back(
          fmt::format("group {}: no directory continues the log after entry {}, so the entries up "
                      "to {} are lost",
                      id, log.last().index, latest.index));
    for (SurvivingServer& server : servers) {
      const bool has_own_part = server.is_damaged() && server.logs.contains(id);
      if (!has_own_part && !server.is_member(id, log.configuration())) continue;
      server.logs[id] = *merged;
      server.sources[id] = pool.source;
      server.tombstones.erase(id);
    }
  }
  return outcome;
}

}  // namespace dogfs::nodes
