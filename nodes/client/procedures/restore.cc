#include "nodes/client/procedures/restore.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "core/base/outcome.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/trash_order.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/procedures/directories.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::procedures {
namespace {

using metadata::ListEntry;

// When part of a removed directory is restored, its parents are recreated like their originals in
// the trash. The parents of an S3 object stay implied. `made` gets the new directories, topmost
// first.
Task<Result<void>> make_parents(nodes::Client& client, TrashRestore what,
                                std::vector<std::string>& made) {
  const TrashRestore above{.from = parent_path(what.from), .to = parent_path(what.to)};
  if (co_await client.attributes(above.to)) co_return Result<void>();
  if (!is_below(above.from, kTrashPath)) {
    CO_TRY(removed, co_await client.attributes(what.from));
    if (!find_label(removed.inode.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel))
      co_return co_await make_directory_like(client, above.to, {});
    CO_TRY_VOID(co_await client.make_directory(above.to.substr(0, above.to.find('/', 1)), true,
                                               std::nullopt));
    CO_TRY_VOID(co_await client.make_directory({.path = above.to, .policy = {}, .implied = true}));
    co_return Result<void>();
  }
  CO_TRY_VOID(co_await make_parents(client, above, made));
  CO_TRY(removed, co_await client.attributes(above.from));
  made.push_back(above.to);
  co_return co_await make_directory_like(client, above.to, std::move(removed.inode));
}

// An entry that cannot be restored stays in the trash, with its directory.
Task<Result<void>> move_or_merge(nodes::Client& client, TrashRestore what,
                                 TrashRestoreOptions& options) {
  auto moved = co_await options.move(what);
  if (moved || !moved.error().is(Code::kExists) || !options.merge) co_return moved;
  if (!co_await are_directories(client, what)) co_return moved;
  Result<void> outcome;
  for (nodes::DirectoryPages pages(client, what.from); !pages.at_end();) {
    CO_TRY(page, co_await pages.next());
    for (const ListEntry& entry : page) {
      auto done = co_await move_or_merge(
          client, {path_below(what.from, entry.name), path_below(what.to, entry.name)}, options);
      if (done) continue;
      if (is_transient(done.error())) co_return done;
      if (!outcome) options.on_failure(outcome.error());
      outcome = std::move(done);
    }
  }
  if (outcome) CO_TRY_VOID(co_await client.remove(what.from, false, true));
  co_return outcome;
}

}  // namespace

Task<Result<std::vector<ListEntry>>> removed_entries(nodes::Client& client) {
  std::vector<ListEntry> all;
  nodes::DirectoryPages reader(client, std::string(kTrashPath));
  while (!reader.at_end()) {
    auto page = co_await reader.next();
    if (!page && page.error().is(Code::kNotFound)) break;  // nothing was ever removed
    if (!page) co_return fail(std::move(page).error());
    std::ranges::move(*page, std::back_inserter(all));
  }
  std::ranges::sort(all, metadata::removed_before, &ListEntry::name);
  co_return all;
}

std::optional<TrashRestore> plan_trash_restore(const ListEntry& entry, std::string_view path) {
  if (!entry.attributes.removed) return std::nullopt;
  const TrashRestore whole{path_below(kTrashPath, entry.name), entry.attributes.removed->path};
  const std::string& top = is_below(path, kTrashPath) ? whole.from : whole.to;
  if (path != top && !is_below(path, top)) return std::nullopt;
  const std::string rest(path.substr(top.size()));
  return TrashRestore{whole.from + rest, whole.to + rest};
}

Task<Result<std::optional<metadata::Attributes>>> find_in_trash(nodes::Client& client,
                                                                std::string path) {
  auto found = co_await client.attributes(std::move(path));
  if (found) co_return *std::move(found);
  if (found.error().is(Code::kNotFound) || found.error().is(Code::kPrecondition))
    co_return std::nullopt;
  co_return fail(std::move(found).error());
}

Task<Result<void>> move_back(nodes::Client& client, TrashRestore what) {
  CO_TRY_VOID(co_await client.rename(metadata::Rename{what.from, what.to, true}));
  co_return Result<void>();
}

Task<bool> are_directories(nodes::Client& client, TrashRestore what) {
  for (const std::string& path : {what.from, what.to}) {
    const auto found = co_await client.attributes(path);
    if (!found || found->kind != metadata::EntryKind::kDirectory) co_return false;
  }
  co_return true;
}

Task<Result<void>> restore(nodes::Client& client, TrashRestore what, TrashRestoreOptions options) {
  if (!options.move)
    options.move = [&](TrashRestore step) { return move_back(client, std::move(step)); };
  std::vector<std::string> made;
  Result<void> done;
  if (options.to_old_place)
    done = co_await make_parents(client, what, made);
  else if (parent_path(what.to) != "/")
    done = co_await make_directory_like(client, parent_path(what.to), {});
  if (done) done = co_await move_or_merge(client, std::move(what), options);
  // After a failure remove the new parents, which would block a restore of the whole directory.
  for (; !done && !made.empty(); made.pop_back())
    std::ignore = co_await client.remove(made.back(), false, true);
  co_return done;
}

}  // namespace dogfs::procedures
