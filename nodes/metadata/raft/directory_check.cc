#include "nodes/metadata/raft/directory_check.h"

#include <algorithm>

#include "core/env/disk.h"
#include "nodes/metadata/raft/start_history.h"
#include "nodes/server/data_directory.h"

namespace dogfs::nodes {
namespace {

Task<Result<std::vector<DirectoryEntry>>> entries_of(Env& env, std::string directory) {
  auto entries = co_await env.disk().list(directory);
  if (!entries && entries.error().is(Code::kNotFound)) entries.emplace();
  co_return entries;
}

bool has_name(const std::vector<DirectoryEntry>& entries, std::string_view prefix) {
  return std::ranges::any_of(
      entries, [&](const DirectoryEntry& entry) { return entry.name.starts_with(prefix); });
}

// Whether the directory has a file whose name begins with `prefix`.
Task<Result<bool>> has_file(Env& env, std::string directory, std::string prefix) {
  CO_TRY(entries, co_await entries_of(env, std::move(directory)));
  co_return has_name(entries, prefix);
}

}  // namespace

Task<Result<void>> check_complete(Env& env, std::string place) {
  // The prefix also matches "identity.damaged" (the directory is being set aside) and
  // "identity.new" (its creation never finished).
  CO_TRY(top, co_await entries_of(env, ""));
  const bool identity = has_name(top, "identity");
  if (has_name(top, kRecoveringFile))
    co_return fail(Code::kPrecondition,
                   "a forced recovery of {} was cut off. Run dogfs admin "
                   "recover again, with the same directories",
                   place);
  CO_TRY(log, co_await has_file(env, kWalDirectory, "wal-"));
  CO_TRY(snapshots, co_await has_file(env, kSnapshotDirectory, "snapshot-"));
  if (identity ? log : !log && !snapshots) co_return Result<void>();
  StartHistory book(env);
  CO_TRY_VOID(co_await book.read());
  // An interrupted first start, or what was left behind when the directory was set aside.
  if (book.own() == StartHistory::Own::kBlank) co_return Result<void>();
  CO_TRY(shards, co_await has_file(env, "", "shards"));
  CO_TRY(copy, co_await has_file(env, "", "identity.copy"));
  if (shards || copy)
    co_return fail(Code::kPrecondition,
                   "{} is the data directory of a chunk server. Nothing was changed. Give this "
                   "metadata server another one",
                   place);
  if (identity)
    co_return fail(
        Code::kPrecondition,
        "{0} is incomplete: it has the file 'identity' and no log, for {0}/{1} is missing or "
        "empty. Nothing was changed. If {1} is a disk or a directory of its own, mount it or put "
        "it back. If it is lost, and other metadata servers run, move 'identity' away: this server "
        "then starts empty, and they send it what they have",
        place, kWalDirectory);
  co_return fail(
      Code::kPrecondition,
      "{0} is incomplete: it has {1} and no file 'identity'. Nothing was changed. Put 'identity' "
      "back, from where it was moved to or from a copy of this directory. If it is lost, and other "
      "metadata servers run, move {2} and {3} away: this server then starts empty, and they send "
      "it what they have",
      place, log ? "a log" : "snapshots", kWalDirectory, kSnapshotDirectory);
}

}  // namespace dogfs::nodes
