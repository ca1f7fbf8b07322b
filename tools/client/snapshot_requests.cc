// The requests that create, list and delete tree snapshots.

#include "nodes/client/snapshots/snapshot_parts.h"
#include "tools/client/client_worker.h"
#include "tools/client/file_requests.h"

namespace dogfs::requests {
namespace {

Task<Result<Reply>> take_snapshot(nodes::Client& client, std::string path, std::string name) {
  CO_TRY(made, co_await nodes::create_tree_snapshot(client, {std::move(path), std::move(name)}));
  if (made.unsealed_files == 0) co_return Reply();
  co_return Reply{.text = "the snapshot lacks the last records of files that are appended to"};
}

Task<Result<Reply>> drop_snapshot(nodes::Client& client, std::string path, std::string name) {
  CO_TRY_VOID(co_await nodes::delete_named_snapshot(client, std::move(path), std::move(name)));
  co_return Reply();
}

Task<Result<Reply>> gather_snapshots(nodes::Client& client, std::string path) {
  CO_TRY(parts, co_await nodes::snapshot_parts(client, std::move(path)));
  Reply reply;
  for (const nodes::SnapshotPart& part : parts)
    reply.entries.push_back({.name = part.snapshot.name,
                             .directory = true,
                             .modified = part.snapshot.created,
                             .link_target = part.snapshot.path});
  co_return reply;
}

}  // namespace

Request create_snapshot(std::string path, std::string name) {
  return {.verb = "create_snapshot", .path = path, .changes = true, .perform = [=](auto& worker) {
            return take_snapshot(worker.client(), path, name);
          }};
}

Request delete_snapshot(std::string path, std::string name) {
  return {.verb = "delete_snapshot", .path = path, .changes = true, .perform = [=](auto& worker) {
            return drop_snapshot(worker.client(), path, name);
          }};
}

Request list_snapshots(std::string path) {
  return {.verb = "list_snapshots", .path = path, .perform = [=](auto& worker) {
            return gather_snapshots(worker.client(), path);
          }};
}

}  // namespace dogfs::requests
