// `dogfs snapshot restore`: restores files from a snapshot of a directory tree.

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "tools/dogfs/admin/snapshots/snapshot_commands.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/restore_printer.h"

namespace dogfs::tool {
namespace {

struct SnapshotRestoreRequest {
  std::string cluster;
  std::string path;
  std::string name;
  std::optional<std::string> to;
  bool keep_new = false;
  bool remove = false;
  bool no_snapshot = false;
  bool settings = false;
  bool allow_public = false;
  bool users = false;
  bool dry_run = false;
  bool verbose = false;
};

void print_snapshot_restored(Output& output, RestorePrinter& printer,
                             const procedures::RestoreOptions& asked,
                             const procedures::RestoreSummary& done) {
  nlohmann::json row{{"to", asked.to},
                     {"files", done.files},
                     {"bytes", done.bytes},
                     {"directories", done.directories},
                     {"removals", done.removed},
                     {"same", done.unchanged},
                     {"separated_links", done.separated_links},
                     {"failures", done.failed}};
  printer.summarise(row);
  output.object(row);
  output.line(fmt::format(
      "{} {} ({}) and {}; {} removed, {} unchanged", asked.dry_run ? "would restore" : "restored",
      counted(done.files, "file"), size_in_words(done.bytes),
      counted(done.directories, "directory", "directories"), done.removed, done.unchanged));
  printer.print_undo();
  if (done.separated_links > 0)
    output.note(fmt::format("the target allows no hard links, so copies stand for {}",
                            counted(done.separated_links, "link")));
}

Task<Result<void>> restore_snapshot_as_asked(Context context, SnapshotRestoreRequest request) {
  Output& output = context.output;
  if (request.keep_new && request.remove)
    co_return fail(Code::kInvalid, "--keep-new and --delete contradict each other; give only one");
  CO_TRY(path, remote_path(request.path));
  CO_TRY(to, request.to ? remote_destination(*request.to, path) : path);
  CO_TRY(snapshot, co_await nodes::find_tree_snapshot(context.client, path, request.name));
  RestorePrinter printer(output, request.cluster, request.dry_run, to, request.settings);
  procedures::RestoreOptions asked{
      .to = to,
      .removes = request.to ? request.remove : !request.keep_new,
      .dry_run = request.dry_run,
      .users = request.users,
      .settings = request.settings,
      .allow_public = request.allow_public,
      .saves_target = !request.no_snapshot,
      .observer = {.fails = [&](const Error& error) { output.error(error); }},
      .report = printer.report()};
  if (request.verbose || request.dry_run)
    asked.report.step = [&](const std::string& changed, bool is_removed) {
      const char* verb = is_removed ? "remove" : "restore";
      output.object({{verb, changed}});
      output.line(fmt::format("{} {}", verb, printable(changed)));
    };
  CO_TRY(done, co_await procedures::restore_tree_snapshot(context.client, snapshot, path, asked));
  print_snapshot_restored(output, printer, asked, done);
  if (done.failed == 0) co_return Result<void>();
  co_return fail(done.first_failure,
                 "the restore is incomplete after {}; run the command again to continue",
                 counted(done.failed, "error"));
}

}  // namespace

void add_snapshot_restore_command(CLI::App& snapshot, Output& output) {
  auto [command, request] =
      add_client_command(snapshot, output, "restore", "Bring a file or a tree back from a snapshot",
                         restore_snapshot_as_asked);
  command.argument("PATH", request->path, "The snapshot's directory, or a path in it")
      .argument("NAME", request->name)
      .option("--to", request->to, "Restore to this path of the cluster instead")
      .flag("--keep-new", request->keep_new,
            "Keep files that the snapshot lacks [default with --to]")
      .flag("--delete", request->remove,
            "Remove files that the snapshot lacks [default without --to]")
      .flag("--settings", request->settings, "Also give existing directories their old settings")
      .flag("--users", request->users, "Also restore users and keys, to undo a backup's restore")
      .flag("--allow-public", request->allow_public,
            "Restore private files even into a public bucket")
      .flag("--no-snapshot", request->no_snapshot, "Take no snapshot of the target first")
      .flag("-n,--dry-run", request->dry_run, "Only list the changes")
      .flag("-v,--verbose", request->verbose, "Name each change");
}

}  // namespace dogfs::tool
