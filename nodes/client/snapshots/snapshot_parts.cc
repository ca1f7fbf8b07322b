#include "nodes/client/snapshots/snapshot_parts.h"

#include <utility>

#include "core/env/env.h"
#include "core/namespace/api/path.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

// A mount releases its hold only after `umount` has returned.
constexpr Duration kWaitForEndingReader = 1s;

Task<Result<metadata::TreeSnapshot>> snapshot_of_directory(Client& client, std::string path,
                                                           std::string name) {
  CO_TRY(found, co_await find_tree_snapshot(client, path, name));
  if (found.path == path) co_return found;
  co_return fail(
      Code::kNotFound,
      "{} is a snapshot of {}, not of {}; name that directory to delete or keep all of it", name,
      metadata::shown(found.path), metadata::shown(path));
}

}  // namespace

Task<Result<std::vector<SnapshotPart>>> snapshot_parts(Client& client, std::string path) {
  CO_TRY_VOID(metadata::parse_path(path));
  CO_TRY(all, co_await list_tree_snapshots(client));
  std::vector<SnapshotPart> parts;
  for (const metadata::TreeSnapshot& snapshot : all) {
    if (metadata::is_at_or_below(path, snapshot.path))
      parts.push_back({snapshot, path});
    else if (metadata::is_at_or_below(snapshot.path, path))
      parts.push_back({snapshot, snapshot.path});
  }
  co_return parts;
}

Task<Result<Changed>> delete_named_snapshot(Client& client, std::string path, std::string name,
                                            bool force) {
  CO_TRY(found, co_await snapshot_of_directory(client, std::move(path), std::move(name)));
  auto deleted = co_await delete_tree_snapshot(client, found.number, force);
  if (deleted || !deleted.error().is(Code::kPrecondition)) co_return deleted;
  co_await client.put_parts().env.sleep(kWaitForEndingReader);
  co_return co_await delete_tree_snapshot(client, found.number, force);
}

Task<Result<metadata::TreeSnapshot>> keep_named_snapshot(Client& client, std::string path,
                                                         std::string name, WallTime until) {
  CO_TRY(found, co_await snapshot_of_directory(client, std::move(path), std::move(name)));
  CO_TRY_VOID(
      co_await client.put_parts().session.execute(metadata::KeepTreeSnapshot{found.number, until}));
  found.keep_until = until;
  co_return found;
}

}  // namespace dogfs::nodes
