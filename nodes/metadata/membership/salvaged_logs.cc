#include "nodes/metadata/membership/salvaged_logs.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "core/wal/salvage.h"
#include "nodes/metadata/raft/snapshot_pieces.h"

namespace dogfs::nodes {
namespace {

// A tombstone gives index 0.
Task<Result<raft::SnapshotMeta>> verified_snapshot(Env& env, wal::SnapshotPlace place,
                                                   LogIndex index) {
  CO_TRY(file, co_await wal::SnapshotFile::open(env, std::move(place), index));
  if (is_tombstone(*file)) co_return raft::SnapshotMeta();
  CO_TRY_VOID(co_await file->verify());
  co_return raft::decode_snapshot_meta(as_bytes(file->head()));
}

// A published snapshot holds only committed entries, so it counts even if its record is lost.
Task<Result<void>> find_intact_snapshot(Env& env, wal::SnapshotPlace place, SalvagedGroup& group) {
  CO_TRY(indexes, co_await wal::list_snapshots(env, place));
  for (const LogIndex index : std::views::reverse(indexes)) {
    if (index <= group.snapshot.last.index) break;
    const auto snapshot = co_await verified_snapshot(env, place, index);
    if (!snapshot && snapshot.error().is(Code::kCorrupt)) continue;
    if (!snapshot) co_return fail(snapshot.error());
    group.snapshot = *snapshot;
    group.place = place;
    break;
  }
  co_return Result<void>();
}

Task<Result<SalvagedLogs>> salvage_store(Env& env, StoreFiles files) {
  const chunk::StoreIdentity& identity = files.identity;
  SalvagedLogs logs{identity, {{kRootGroup, {}}}};
  const auto add = [&logs](std::string_view bytes, uint64_t run) -> Result<void> {
    TRY(record, raft::decode_record(as_bytes(bytes)));
    logs.groups[record.group].records.add(record.body, run);
    return {};
  };
  const wal::SalvagePlace segments{files.directories, identity.cluster, identity.store};
  CO_TRY_VOID(co_await wal::salvage(env, segments, add));
  for (auto& [id, group] : logs.groups) {
    for (const std::string& directory : files.directories) {
      const wal::SnapshotPlace place{directory, identity.cluster, identity.store, id};
      CO_TRY_VOID(co_await find_intact_snapshot(env, place, group));
    }
  }
  co_return logs;
}

raft::LogPosition end_of_root_log(const SalvagedLogs& logs) {
  const SalvagedGroup& root = logs.groups.at(kRootGroup);
  return std::max(root.records.latest(), root.snapshot.last, raft::is_behind);
}

}  // namespace

// Only the root group begins with an empty state. The others begin with a snapshot of their split.
std::optional<raft::Recovered> SalvagedGroup::log(GroupId group) const {
  if (snapshot.last.index) return records.log_after(snapshot);
  raft::Recovered whole = records.log_after(records.bootstrap());
  if (group != kRootGroup || whole.entries.empty()) return std::nullopt;
  return whole;
}

Task<Result<SalvagedLogs>> salvage_logs(Env& env) {
  CO_TRY(identity, co_await known_identity(env));
  if (identity) {
    const StoreFiles files{*identity, {kWalDirectory, kSnapshotDirectory}};
    CO_TRY(present, co_await salvage_store(env, files));
    if (end_of_root_log(present).index) co_return std::move(present);
  }
  CO_TRY(stores, co_await find_set_aside(env));
  Result<SalvagedLogs> latest = fail(Code::kNotFound, "no log entry is intact");
  for (const StoreFiles& files : stores) {
    if (identity && identity->cluster != files.identity.cluster) continue;
    CO_TRY(logs, co_await salvage_store(env, files));
    if (raft::is_behind(latest ? end_of_root_log(*latest) : raft::LogPosition(),
                        end_of_root_log(logs)))
      latest = std::move(logs);
  }
  co_return latest;
}

Task<Result<void>> clear_for_new_log(Env& env) {
  const std::vector<std::string> directories{kWalDirectory, kSnapshotDirectory};
  CO_TRY_VOID(co_await finish_set_aside(env, directories));
  CO_TRY(identity, co_await known_identity(env));
  if (identity) CO_TRY_VOID(co_await set_aside(env, directories));
  co_return co_await remove_unfinished_log(env);
}

}  // namespace dogfs::nodes
