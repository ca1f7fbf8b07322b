#include "nodes/client/snapshots/snapshot_parts.h"

#include "core/namespace/api/path.h"

namespace dogfs::nodes {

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

Task<Result<Changed>> delete_named_snapshot(Client& client, std::string path, std::string name) {
  CO_TRY_VOID(metadata::check_snapshot_name(name));
  CO_TRY(found, co_await find_tree_snapshot(client, path, name));
  if (found.path != path)
    co_return fail(Code::kNotFound,
                   "{} is a snapshot of {}, not of {}; name that directory to delete all of it",
                   name, metadata::shown(found.path), metadata::shown(path));
  co_return co_await delete_tree_snapshot(client, found.number);
}

}  // namespace dogfs::nodes
