#include "nodes/client/snapshots/tree_snapshots.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/words.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/slots.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/settle_doubt.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

// The leader waits so long for open append blocks to be sealed.
static constexpr Duration kTimeForSealsOfSnapshot = 15s;

Task<Result<metadata::TreeSnapshotCreated>> create_tree_snapshot(
    Client& client, metadata::CreateTreeSnapshot wanted) {
  CO_TRY_VOID(metadata::parse_path(wanted.path));
  CO_TRY_VOID(metadata::check_snapshot_name(wanted.name));
  const PutParts parts = client.put_parts();
  const Duration limit = parts.options.operation_limit + kTimeForSealsOfSnapshot;
  Session patient = parts.session.with_limit(limit);
  const auto create = [&] { return patient.execute_for<metadata::TreeSnapshotCreated>(wanted); };
  const bool was_partitioned = patient.calls().routes().partitioned();
  auto done = co_await settle_doubt(parts.env, limit, create);
  // A single group prepares no cut, so the first split of a cluster makes the request fail.
  if (!done && done.error().is(Code::kUnavailable) && !was_partitioned &&
      patient.calls().routes().partitioned())
    done = co_await settle_doubt(parts.env, limit, create);
  if (!done) co_return fail(std::move(done).error());
  co_return done->value;
}

std::string missing_records_warning(const metadata::TreeSnapshot& snapshot) {
  return fmt::format("snapshot {} lacks the last appended records of {}", snapshot.name,
                     counted(snapshot.unsealed_files, "file"));
}

Task<Result<Changed>> delete_tree_snapshot(Client& client, metadata::SnapshotNumber number,
                                           bool force) {
  CO_TRY(done,
         co_await client.put_parts().session.execute(metadata::DeleteTreeSnapshot{number, force}));
  co_return Changed{done.position};
}

Task<Result<std::vector<metadata::TreeSnapshot>>> list_tree_snapshots(Client& client,
                                                                      std::string name) {
  std::vector<metadata::TreeSnapshot> all;
  metadata::TreeSnapshotsQuery query{.name = std::move(name)};
  do {
    auto page = co_await client.put_parts().session.query_for<metadata::TreeSnapshotListing>(query);
    if (!page && page.error().is(Code::kUnsupported)) break;  // the leader is of an older release
    if (!page) co_return fail(std::move(page).error());
    all.insert(all.end(), page->value.snapshots.begin(), page->value.snapshots.end());
    query.after = page->value.next;
  } while (query.after != 0);
  co_return all;
}

Task<Result<ExclusiveSnapshotBytes>> exclusive_snapshot_bytes(Client& client) {
  // A lost group must not hold up a listing, which needs only the root group.
  constexpr Duration kWaitForGroup = 5s;
  Session session = client.put_parts().session.with_limit(kWaitForGroup);
  ExclusiveSnapshotBytes sums;
  for (metadata::SnapshotSpaceQuery query; query.slot < metadata::kSlots;) {
    CO_TRY(group, co_await session.query_for<metadata::SnapshotSpace>(query));
    for (const auto& [snapshot, bytes] : group.value.snapshots) sums[snapshot] += bytes;
    query.slot = std::clamp<uint32_t>(group.value.last_slot, query.slot, metadata::kSlots) + 1;
  }
  co_return sums;
}

Task<Result<metadata::TreeSnapshot>> find_tree_snapshot(Client& client, std::string path,
                                                        std::string name) {
  CO_TRY_VOID(metadata::check_snapshot_name(name));
  CO_TRY(named, co_await list_tree_snapshots(client, name));
  std::erase_if(named,
                [&](const auto& other) { return !metadata::is_at_or_below(path, other.path); });
  if (!named.empty()) co_return std::ranges::max(named, {}, &metadata::TreeSnapshot::path);
  co_return fail(
      Code::kNotFound, ErrorReason::kNoSnapshot,
      "there is no snapshot {} of {} or of a directory above it; see: dogfs snapshot list",
      metadata::shown(name), metadata::shown(path));
}

Task<Result<UseResult>> usage_by_tree_walk(Client& client, std::string path) {
  CO_TRY(top, co_await client.attributes(path));
  if (top.kind == metadata::EntryKind::kFile) co_return UseResult{{{top.length, 1}, {}}, {}};
  UseResult sum;
  std::set<InodeId> linked;
  for (std::vector<std::string> left{std::move(path)}; !left.empty();) {
    const std::string directory = std::move(left.back());
    left.pop_back();
    for (DirectoryPages pages(client, directory); !pages.at_end();) {
      CO_TRY(entries, co_await pages.next());
      sum.use.use.entries += entries.size();
      for (const metadata::ListEntry& entry : entries) {
        const metadata::Attributes& found = entry.attributes;
        if (found.kind == metadata::EntryKind::kDirectory)
          left.push_back(fmt::format("{}/{}", directory == "/" ? "" : directory, entry.name));
        else if (found.more_names == 0 || linked.insert(found.id).second)
          sum.use.use.bytes += found.length;
      }
    }
  }
  co_return sum;
}

}  // namespace dogfs::nodes
