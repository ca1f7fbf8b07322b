// `dogfs backup restore`: into a cluster, or into a local directory.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/backup/restore/cluster_restore.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/restore_printer.h"
#include "tools/gateway/backup/backup_commands.h"
#include "tools/gateway/backup/local_restore.h"
#include "tools/gateway/backup/store_session.h"

namespace dogfs::tool {
namespace {

struct BackupRestoreRequest {
  std::string cluster;
  StoreRequest store;
  std::optional<std::string> path;
  std::optional<uint64_t> number;
  std::optional<std::string> to;
  std::optional<std::string> into;
  std::string root_key;
  std::string old_root_key;
  std::string every;
  bool settings = false;
  bool allow_public = false;
  bool no_snapshot = false;
  bool mirror = false;
  bool force = false;
  bool dry_run = false;
  bool without_users = false;
  bool versions = false;

  Result<void> check() const {
    if (into && (to || mirror || dry_run || !root_key.empty()))
      return fail(Code::kInvalid,
                  "--into restores without a cluster, and goes with none of --to, --mirror, "
                  "--dry-run and --root-key");
    if (force && !mirror) return fail(Code::kInvalid, "--force goes only with --mirror");
    if (!every.empty() && !mirror) return fail(Code::kInvalid, "--every goes only with --mirror");
    if (!every.empty()) TRY_VOID(parse_age(every, 'h'));
    if (root_key.empty() && !old_root_key.empty())
      return fail(Code::kInvalid,
                  "--old-root-key also needs --root-key, the root key of this cluster");
    return {};
  }
};

Result<nodes::AccessKey> root_key_for_restore(const std::string& file, ClusterId cluster) {
  if (file.empty()) return nodes::AccessKey();
  if (!file_exists(file))
    return fail(Code::kNotFound, "there is no root key or recovery file {}", file);
  TRY(root, read_root_key(file));
  if (cluster) TRY_VOID(root.check_made_for(cluster, file));
  return nodes::AccessKey{root.key.id, root.key.secret};
}

Task<Result<backup::RestoreSelection>> select_for_restore(StoreSession& session,
                                                          BackupRestoreRequest request) {
  CO_TRY(path, request.path ? remote_path(*request.path) : "");
  co_return co_await backup::select(session.repository(), request.number, path);
}

uint64_t age_of_backup(const backup::Manifest& manifest, WallTime now) {
  return static_cast<uint64_t>(std::max<int64_t>(now.seconds() - manifest.taken.seconds(), 0));
}

Result<void> report_restore(Env& env, Output& output, const RestorePrinter& printer,
                            const backup::RestoreSelection& from,
                            const backup::RestoreSummary& done, bool dry_run) {
  const backup::Manifest& manifest = from.manifest;
  const uint64_t age = age_of_backup(manifest, env.wall_now());
  nlohmann::json summary{{"backup", manifest.number}, {"taken", utc(manifest.taken)},
                         {"age_seconds", age},        {"written", done.files},
                         {"bytes", done.bytes},       {"unchanged", done.unchanged},
                         {"removed", done.removed},   {"locked", done.locked},
                         {"failed", done.failed},     {"dry_run", dry_run}};
  printer.summarise(summary);
  output.object(summary);
  output.line(fmt::format(
      "{}{} written ({}), {} unchanged, {} removed; from backup {} of {}, {} old",
      dry_run ? "without --dry-run: " : "", counted(done.files, "file"), size_in_words(done.bytes),
      done.unchanged, done.removed, manifest.number, utc(manifest.taken), seconds_in_words(age)));
  if (done.failed > 0)
    return fail(done.first_failure,
                "the restore is incomplete: {} failed; the same command goes on from here",
                counted(done.failed, "entry", "entries"));
  if (manifest.is_complete() || !from.way.back().image.is_directory) return {};
  return fail(Code::kCorrupt, "backup {} is incomplete: it lacks {}", manifest.number,
              counted(manifest.unreadable, "file"));
}

Task<Result<void>> restore_into_directory(StoreSession& session, Output& output,
                                          BackupRestoreRequest request) {
  CO_TRY(selection, co_await select_for_restore(session, request));
  RestorePrinter printer(output, "", false);
  const LocalRestoreOptions options{*request.into, request.versions, request.settings,
                                    session.observer(), printer.report()};
  CO_TRY(done, co_await restore_locally(session.repository(), selection, options));
  co_return report_restore(session.repository().env(), output, printer, selection, done, false);
}

// Fails if a mirror's backup is stale: newer backups are incomplete, or it is two intervals old
// (one until the next backup is due, and one for that to finish).
Result<void> check_standby_is_current(const BackupRestoreRequest& request,
                                      const backup::RestoreSelection& from, WallTime now) {
  if (!request.mirror || request.number) return {};
  const uint64_t age = age_of_backup(from.manifest, now);
  const uint64_t every = parse_age(request.every, 'h').value_or(0);
  if (from.newer_incomplete == 0 && (every == 0 || age / 2 < every)) return {};
  return fail(Code::kUnavailable,
              "the standby is behind: backup {0} is {1} old, and the store has no newer complete "
              "backup; check the backups of the primary, or accept this state with --backup {0}",
              from.manifest.number, seconds_in_words(age));
}

// A path that ends with a slash means "into that directory". The root has no name to add.
Result<std::string> target_of_restore(const BackupRestoreRequest& request,
                                      const std::string& from) {
  if (!request.to) return from;
  return from == "/" ? created_remote_path(*request.to) : remote_destination(*request.to, from);
}

Task<Result<void>> restore_into_cluster(StoreSession& session, Context context,
                                        BackupRestoreRequest request) {
  CO_TRY(status, co_await context.client.cluster_status());
  CO_TRY(root, root_key_for_restore(request.root_key, status.settings.cluster));
  CO_TRY(old_root, root_key_for_restore(request.old_root_key, {}));
  CO_TRY(selection, co_await select_for_restore(session, request));
  CO_TRY(to, target_of_restore(request, selection.path));
  auto is_current = check_standby_is_current(request, selection, context.env.wall_now());
  RestorePrinter printer(context.output, request.cluster, request.dry_run, to,
                         request.mirror || request.settings);
  const backup::RestoreOptions options{.to = to,
                                       .mirror = request.mirror,
                                       .force = request.force,
                                       .dry_run = request.dry_run,
                                       .users = !request.without_users,
                                       .settings = request.settings,
                                       .allow_public = request.allow_public,
                                       .saves_target = !request.no_snapshot,
                                       .observer = session.observer(),
                                       .report = printer.report()};
  const auto done = co_await backup::restore(session.repository(), context.client, selection,
                                             options, {root, old_root});
  const bool lacks_keys = done && done->unreadable_keys > 0;
  const std::string advice = fmt::format(
      "the secrets of {} open only with the root key of the old cluster; if this cluster has "
      "another, repeat the restore with both as --old-root-key and --root-key",
      counted(done ? done->unreadable_keys : 0, "access key"));
  if (lacks_keys && request.root_key.empty()) options.report.note(advice);
  const auto reported =
      done ? report_restore(context.env, context.output, printer, selection, *done, request.dry_run)
           : fail(done.error());
  CO_TRY_VOID(reported);
  if (lacks_keys && !request.root_key.empty()) co_return fail(Code::kDenied, "{}", advice);
  co_return is_current;
}

// With --every, the standby records each run, and so notices when the runs fail or stop.
Task<Result<void>> restore_and_record(Context context, BackupRestoreRequest request) {
  metadata::RecordBackupRun run{.name = std::string(procedures::kStandbyScheduleName)};
  const bool records = !request.every.empty() && !request.dry_run;
  if (records) {
    for (const auto* path : {&request.path, &request.to})
      if (*path) run.name += ':' + **path;
    run.every_seconds = *parse_age(request.every, 'h');
    const auto begun = co_await procedures::record_backup_run(context.client, run);
    if (!begun && begun.error().is(Code::kInvalid)) co_return begun;
  }
  auto done = co_await with_store(
      context.env, context.output, request.store,
      [&](StoreSession& session) { return restore_into_cluster(session, context, request); });
  if (!records) co_return done;
  run.ended = true;
  if (!done) run.failure = done.error().message;
  const auto recorded = co_await procedures::record_backup_run(context.client, run);
  if (done && !recorded)
    co_return fail(recorded.error().in("the mirror is complete, but was not recorded"));
  co_return done;
}

void run_backup_restore(Output& output, const BackupRestoreRequest& request) {
  if (const auto valid = request.check(); !valid) return output.error(valid.error());
  if (request.into)
    return run_with_store(output, request.store, [&](StoreSession& session) {
      return restore_into_directory(session, output, request);
    });
  run_command(output, request.cluster, [&](Env& env, nodes::Client& client) {
    return restore_and_record({env, client, output}, request);
  });
}

}  // namespace

void add_backup_restore_command(CLI::App& backup, Output& output) {
  const auto request = std::make_shared<BackupRestoreRequest>();
  Command command(backup, "restore", "Restore a file, a tree or all of a backup");
  add_session_options(command.app(), output, request->cluster);
  command.argument("STORE", request->store.address, kStoreHelp)
      .option("PATH", request->path, "File or directory, by the path that it had (default: all)")
      .number("--backup", request->number,
              "Number of the backup (default: the newest that is complete)")
      .option("--to", request->to,
              "Path in the cluster, or DIRECTORY/ (default: the path that it had)")
      .option("--into", request->into, "Local directory, instead of a cluster")
      .flag("--versions", request->versions, "With --into: also restore noncurrent versions")
      .flag("--mirror", request->mirror,
            "Also remove the files and versions that the backup lacks, as for a standby")
      .flag("--force", request->force,
            "With --mirror: also replace and remove files that no restore has written")
      .option("--every", request->every,
              "With --mirror: interval of the backups, such as 1d; warn when the standby is behind")
      .flag("--settings", request->settings,
            "Also restore users, and the settings of existing directories")
      .flag("--allow-public", request->allow_public,
            "Restore private files even into a public bucket")
      .flag("--no-snapshot", request->no_snapshot, "Take no snapshot of the target first")
      .flag("--dry-run", request->dry_run, "Only count the files, and list the other changes")
      .flag("--without-users", request->without_users,
            "Leave users, access keys and their policies as they are")
      .option("--root-key", request->root_key,
              "Root key or recovery file of this cluster, to store users' secrets for")
      .option("--old-root-key", request->old_root_key,
              "Root key or recovery file of the cluster that was backed up")
      .on_run([&output, request] { run_backup_restore(output, *request); });
  request->store.add_options(command);
}

}  // namespace dogfs::tool
