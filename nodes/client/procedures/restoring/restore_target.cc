#include "nodes/client/procedures/restoring/restore_target.h"

#include <utility>

#include <fmt/format.h>

#include "core/base/outcome.h"
#include "core/base/words.h"
#include "core/env/env.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/schedules/dated_name.h"
#include "nodes/client/procedures/job_pool.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/live_entries.h"
#include "nodes/client/procedures/restoring/public_buckets.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"

namespace dogfs::procedures {
namespace {

constexpr int kDatedNameAttempts = 100;

// A snapshot omits an append block that cannot be sealed, and the restore might then destroy the
// only copy of its records.
Task<Result<metadata::TreeSnapshot>> create_whole_snapshot(nodes::Client& client,
                                                           metadata::CreateTreeSnapshot wanted) {
  auto made = co_await create_dated_snapshot(client.put_parts().env, client, std::move(wanted));
  if (!made || made->unsealed_files == 0) co_return made;
  (void)co_await nodes::delete_tree_snapshot(client, made->number);
  co_return fail(Code::kUnavailable,
                 "the snapshot for the undo would lack the last appended records of {} in {}; see "
                 "`dogfs status`, and repeat the command when the chunk servers answer",
                 counted(made->unsealed_files, "file"), metadata::shown(made->path));
}

}  // namespace

Task<Result<std::vector<TargetParent>>> plan_parents(nodes::Client& client, RestoreRules rules,
                                                     RestoreReport report,
                                                     std::vector<metadata::EntryImage> saved,
                                                     metadata::EntryImage& top) {
  CO_TRY(names, metadata::parse_path(rules.to));
  const metadata::EntryImage plain{.is_directory = true,
                                   .modified = client.put_parts().env.wall_now()};
  std::vector<TargetParent> parents;
  std::vector<metadata::EntryImage> images;
  std::string path = "/";
  for (size_t depth = 0; depth < names.size(); path = path_below(path, names[depth++])) {
    CO_TRY(found, co_await live_entry_if_any(client, path));
    if (found && !found->image.is_directory)
      co_return fail(Code::kPrecondition, "{} is not a directory; move the file away",
                     metadata::shown(path));
    images.push_back(found ? found->image : rules.in_place() ? saved[depth] : plain);
    parents.push_back({path, images.back(), !found});
  }
  const metadata::EntryImage& saved_bucket = saved.size() > 1 ? saved[1] : top;
  if (parents.size() > 1) {
    CO_TRY_VOID(check_stays_private(rules, parents[1].path, images[1], saved_bucket));
    report.compare_bucket_access(parents[1].path, images[1], saved_bucket);
  } else if (parents.size() == 1 && top.is_directory) {
    CO_TRY(bucket, co_await live_entry_if_any(client, rules.to));
    const auto wanted = rules.directory(rules.to, top, bucket ? &bucket->image : nullptr);
    CO_TRY_VOID(check_stays_private(rules, rules.to, wanted, saved_bucket));
  }
  if (keep_private(top, saved, images))
    report.note(fmt::format(
        "{} gets the mode {:03o}, because the directories above it let in more users than before",
        metadata::shown(rules.to), *top.attributes.mode));
  co_return parents;
}

Task<Result<std::vector<metadata::TreeSnapshot>>> mirror_snapshots(nodes::Client& client,
                                                                   std::string directory) {
  CO_TRY(all, co_await nodes::list_tree_snapshots(client));
  std::erase_if(all, [&](const metadata::TreeSnapshot& old) {
    return old.origin != metadata::SnapshotOrigin::kRestore || old.path != directory ||
           !old.name.starts_with("before-mirror");
  });
  co_return all;
}

Task<Result<metadata::TreeSnapshot>> save_target(nodes::Client& client, std::string directory,
                                                 bool is_routine,
                                                 std::optional<std::string> unfinished,
                                                 RestoreReport report) {
  const metadata::CreateTreeSnapshot wanted{.path = directory,
                                            .name = is_routine ? "before-mirror" : "before-restore",
                                            .origin = metadata::SnapshotOrigin::kRestore};
  std::optional<metadata::TreeSnapshot> whole;
  if (unfinished && !unfinished->empty()) {
    CO_TRY(named, co_await nodes::list_tree_snapshots(client, *unfinished));
    for (const metadata::TreeSnapshot& old : named)
      if (old.path == directory && (is_routine || old.name.starts_with(wanted.name))) whole = old;
  }
  if (whole && is_routine) co_return *whole;
  // Delete the old snapshots first, so that the limit on snapshots cannot stop a standby's mirror.
  if (is_routine && !unfinished) {
    CO_TRY(all, co_await mirror_snapshots(client, directory));
    for (const metadata::TreeSnapshot& old : all) {
      // A snapshot that is held or protected stays until a later mirror.
      const auto deleted = co_await nodes::delete_tree_snapshot(client, old.number);
      if (!deleted && is_transient(deleted.error())) co_return fail(deleted.error());
    }
  }
  auto saved = co_await create_whole_snapshot(client, wanted);
  if (!saved) saved.error().message += "; --no-snapshot restores without that snapshot";
  if (!saved || !whole) co_return saved;
  report.note(
      fmt::format("an earlier forced mirror did not finish, and the undo returns to the "
                  "state before it; the snapshot {} has the present state",
                  saved->name));
  co_return *whole;
}

Task<Result<metadata::TreeSnapshot>> create_dated_snapshot(Env& env, nodes::Client& client,
                                                           metadata::CreateTreeSnapshot wanted) {
  const std::string stem = metadata::dated_name(wanted.name, env.wall_now());
  for (int attempt = 1;; ++attempt) {
    wanted.name = attempt == 1 ? stem : fmt::format("{}-{}", stem, attempt);
    const auto made = co_await nodes::create_tree_snapshot(client, wanted);
    if (made)
      co_return metadata::TreeSnapshot{.number = made->number,
                                       .name = wanted.name,
                                       .path = wanted.path,
                                       .unsealed_files = made->unsealed_files};
    if (!made.error().is(Code::kExists) || attempt == kDatedNameAttempts)
      co_return fail(made.error().in("a snapshot of the present state has failed"));
  }
}

}  // namespace dogfs::procedures
