// `dogfs backup restore`: into a cluster, or into a local directory.
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/access/user_texts.h"
#include "nodes/backup/restore/cluster_restore.h"
#include "nodes/gateway/auth/root_key/secret_store.h"
#include "nodes/gateway/auth/users.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_path.h"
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

Task<Result<backup::Selection>> select_for_restore(StoreSession& session,
                                                   BackupRestoreRequest request) {
  CO_TRY(path, request.path ? remote_path(*request.path) : "");
  co_return co_await backup::select(session.repository(), request.number, path);
}

Result<void> report_restore(Output& output, const backup::Selection& from,
                            const backup::Restored& done, bool dry_run) {
  const backup::Manifest& manifest = from.manifest;
  output.object({{"backup", manifest.number},
                 {"taken", utc(manifest.taken)},
                 {"written", done.files},
                 {"bytes", done.bytes},
                 {"unchanged", done.unchanged},
                 {"removed", done.removed},
                 {"failed", done.failed},
                 {"dry_run", dry_run}});
  output.line(fmt::format("{}{} written ({}), {} unchanged, {} removed; from backup {} of {}",
                          dry_run ? "without --dry-run: " : "", counted(done.files, "file"),
                          size_in_words(done.bytes), done.unchanged, done.removed, manifest.number,
                          utc(manifest.taken)));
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
  const LocalRestoreOptions options{*request.into, request.versions, session.observer()};
  CO_TRY(done, co_await restore_locally(session.repository(), selection, options));
  co_return report_restore(output, selection, done, false);
}

Task<Result<void>> restore_into_cluster(StoreSession& session, Context context,
                                        BackupRestoreRequest request) {
  CO_TRY(to, request.to ? created_remote_path(*request.to) : "");
  CO_TRY(status, co_await context.client.cluster_status());
  CO_TRY(root, root_key_for_restore(request.root_key, status.settings.cluster));
  CO_TRY(old_root, root_key_for_restore(request.old_root_key, {}));
  CO_TRY(selection, co_await select_for_restore(session, request));
  const nodes::SecretStore secrets(context.env, context.client, root);
  const nodes::SecretStore old_secrets(context.env, context.client, old_root);
  std::set<std::string> closed_keys;
  const auto adapt_key = [&](backup::Record& record) {
    metadata::Labels& labels = record.image.attributes.labels;
    constexpr auto kKind = metadata::LabelKind::kXattr;
    const nodes::StoredKey stored =
        nodes::read_stored_key(find_label(labels, kKind, nodes::kRecordLabel).value_or(""));
    const auto secret = old_secrets.open(record.name, stored).or_else([&] {
      return secrets.open(record.name, stored);
    });
    if (!secret) return void(closed_keys.insert(record.name));
    const nodes::AccessKey key{record.name, *secret};
    set_label(labels, kKind, nodes::kRecordLabel,
              text_of_key(with_public_half(context.env, key, secrets.adopted(key, stored))));
  };
  const backup::RestoreOptions options{.to = to,
                                       .mirror = request.mirror,
                                       .force = request.force,
                                       .dry_run = request.dry_run,
                                       .users = !request.without_users,
                                       .adapt_key = adapt_key,
                                       .observer = session.observer()};
  CO_TRY(done, co_await backup::restore(session.repository(), context.client, selection, options));
  const std::string advice = fmt::format(
      "the secrets of {} open only with the root key of the old cluster; if this cluster has "
      "another, repeat the restore "
      "with both as --old-root-key and --root-key",
      counted(closed_keys.size(), "access key"));
  if (!closed_keys.empty() && secrets.has_root_key())
    context.output.error({Code::kDenied, advice});
  else if (!closed_keys.empty())
    session.repository().options().notice(advice);
  co_return report_restore(context.output, selection, done, request.dry_run);
}

void run_backup_restore(Output& output, const BackupRestoreRequest& request) {
  if (const auto sound = request.check(); !sound) return output.error(sound.error());
  if (request.into)
    return run_with_store(output, request.store, [&](StoreSession& session) {
      return restore_into_directory(session, output, request);
    });
  run_command(output, request.cluster, [&](Env& env, nodes::Client& client) {
    return with_store(env, output, request.store, [&](StoreSession& session) {
      return restore_into_cluster(session, {env, client, output}, request);
    });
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
      .option("--to", request->to, "Path in the cluster (default: the path that it had)")
      .option("--into", request->into, "Local directory, instead of a cluster")
      .flag("--versions", request->versions, "With --into: also restore noncurrent versions")
      .flag("--mirror", request->mirror,
            "Also remove the files and versions that the backup lacks, as for a standby")
      .flag("--force", request->force,
            "With --mirror: also replace and remove files that no restore has written")
      .flag("--dry-run", request->dry_run, "Only count the differences")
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
