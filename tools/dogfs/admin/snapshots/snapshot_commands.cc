#include "tools/dogfs/admin/snapshots/snapshot_commands.h"

#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/env/env.h"
#include "core/http/date.h"
#include "core/namespace/api/schedules/dated_name.h"
#include "core/namespace/api/snapshots/snapshot_limits.h"
#include "nodes/client/procedures/restoring/restore_target.h"
#include "nodes/client/snapshots/snapshot_parts.h"
#include "nodes/health/schedules.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/session/broken_pipe_stop.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

using metadata::kKeptSecondsMax;

// The arguments of all snapshot subcommands; each uses only some fields.
struct TreeSnapshotRequest {
  std::string cluster;
  std::string path;
  std::string name;
  std::string later;
  std::vector<std::string> names;
  std::optional<std::string> keep_until;
  bool force = false;
};

// Parses a date, or a time span with a unit. A bare "2027" is rejected: it would be read as a span,
// and a retention time cannot be taken back.
Result<WallTime> parse_keep_until(const std::string& text, WallTime now) {
  auto until = http::parse_iso_date(text.contains('T') ? text : text + "T00:00:00Z");
  const auto span = parse_age(text, 's');
  if (span && text.back() > '9' && std::cmp_less_equal(*span, kKeptSecondsMax))
    until = now.seconds() + static_cast<int64_t>(*span);
  if (until && *until > now.seconds() && *until <= now.seconds() + kKeptSecondsMax)
    return WallTime{*until * 1'000'000'000};
  return fail(Code::kInvalid,
              "--keep-until {} is not within the next 100 years; give a date such as 2040-01-31, "
              "or a time span such as 90d",
              metadata::shown(text));
}

Task<Result<WallTime>> keep_until_as_asked(Context context, std::string text) {
  CO_TRY(now, co_await context.client.cluster_time());
  CO_TRY(until, parse_keep_until(text, now.stamp));
  // A span from a doubtful time could keep the snapshot many times longer than was meant.
  if (parse_age(text, 's') &&
      now.stamp.seconds() - now.trusted.seconds() > until.seconds() - now.stamp.seconds())
    co_return fail(Code::kPrecondition,
                   "the cluster's time is in doubt by more than {}; give --keep-until a date, or "
                   "see: dogfs admin clock",
                   text);
  co_return until;
}

Task<Result<void>> keep_snapshot_as_asked(Context context, TreeSnapshotRequest request) {
  CO_TRY(path, remote_path(request.path));
  if (!request.keep_until)
    co_return fail(Code::kInvalid, "say how long to keep the snapshot, as in: --keep-until 90d");
  CO_TRY(until, co_await keep_until_as_asked(context, *request.keep_until));
  CO_TRY(kept, co_await nodes::keep_named_snapshot(context.client, path, request.name, until));
  context.output.object(nodes::snapshot_json(kept, utc));
  context.output.line(
      printable(fmt::format("snapshot {} of {} is kept until {}", kept.name, path, utc(until))));
  co_return Result<void>();
}

Task<Result<void>> create_snapshot_as_asked(Context context, TreeSnapshotRequest request) {
  CO_TRY(path, remote_path(request.path));
  metadata::CreateTreeSnapshot wanted{path, request.name};
  if (wanted.name.empty()) wanted.name = metadata::dated_name("manual", context.env.wall_now());
  if (request.keep_until) {
    CO_TRY(until, co_await keep_until_as_asked(context, *request.keep_until));
    wanted.keep_until = until;
  }
  CO_TRY(made, co_await nodes::create_tree_snapshot(context.client, wanted));
  const metadata::TreeSnapshot snapshot{.name = wanted.name,
                                        .path = path,
                                        .created = made.created,
                                        .keep_until = wanted.keep_until,
                                        .unsealed_files = made.unsealed_files};
  context.output.object(nodes::snapshot_json(snapshot, utc));
  context.output.line(printable(fmt::format("created snapshot {} of {}", wanted.name, path)));
  if (made.unsealed_files > 0)
    context.output.note(nodes::missing_records_warning(snapshot) + "; see: dogfs status");
  if (made.number < metadata::kManySnapshots) co_return Result<void>();
  const auto all = co_await nodes::list_tree_snapshots(context.client);
  if (all && all->size() >= metadata::kManySnapshots)
    context.output.note(fmt::format("{}; {}", metadata::many_snapshots_warning(all->size()),
                                    metadata::kFewerSnapshotsAdvice));
  co_return Result<void>();
}

Task<Result<void>> print_tree_snapshots(Context context, TreeSnapshotRequest request) {
  CO_TRY(path, remote_path(request.path));
  CO_TRY(parts, co_await nodes::snapshot_parts(context.client, path));
  Result<nodes::ExclusiveSnapshotBytes> sizes;
  if (!parts.empty()) sizes = co_await nodes::exclusive_snapshot_bytes(context.client);
  if (!sizes && !sizes.error().is(Code::kDenied) && !sizes.error().is(Code::kUnsupported))
    context.output.note("the sizes are unknown: " + sizes.error().message);
  Table table({{"PATH"}, {"NAME"}, {"CREATED"}, {"ORIGIN"}, {"FREES"}, {"NOTE"}});
  for (const auto& [snapshot, top] : parts) {
    nlohmann::json row = nodes::snapshot_json(snapshot, utc);
    if (sizes) row["exclusive_bytes"] = (*sizes)[snapshot.number];
    context.output.object(row);
    std::string note = snapshot.keep_until ? "kept until " + utc(*snapshot.keep_until) : "";
    if (snapshot.unsealed_files > 0)
      note += fmt::format("{}lacks the last records of {}", note.empty() ? "" : "; ",
                          counted(snapshot.unsealed_files, "file"));
    if (!snapshot.holds.empty())
      note += fmt::format("{}read by {}", note.empty() ? "" : "; ",
                          printable(metadata::readers_in_words(snapshot.holds)));
    table.add({printable(snapshot.path), snapshot.name, utc(snapshot.created),
               row["origin"].get<std::string>(),
               sizes ? size_in_words((*sizes)[snapshot.number]) : "-", note});
  }
  if (table.empty())
    context.output.line("no snapshots; take one with: dogfs snapshot create PATH NAME");
  else
    table.print(context.output);
  co_return Result<void>();
}

Task<Result<void>> delete_one_snapshot(Context context, std::string path, std::string name,
                                       bool force) {
  CO_TRY_VOID(co_await nodes::delete_named_snapshot(context.client, path, name, force));
  context.output.object({{"deleted", name}, {"path", path}});
  co_return Result<void>();
}

Task<Result<void>> delete_snapshots_as_asked(Context context, TreeSnapshotRequest request) {
  CO_TRY(path, remote_path(request.path));
  co_return co_await for_all(context.output, request.names, [&](std::string name) {
    return delete_one_snapshot(context, path, std::move(name), request.force);
  });
}

Task<Result<void>> print_snapshot_change(Output& output, metadata::SnapshotChange change) {
  using metadata::NameKind;
  const auto print = [&](char sign, const char* word, NameKind kind) {
    if (kind == NameKind::kAbsent) return;
    const bool is_directory = kind == NameKind::kDirectory;
    output.object(
        {{"change", word}, {"path", change.path}, {"type", is_directory ? "directory" : "file"}});
    output.line(fmt::format("{} {}{}", sign, printable(change.path),
                            is_directory && change.path != "/" ? "/" : ""));
  };
  if (change.before == change.after) {
    print('M', "modified", change.after);
  } else {
    print('-', "removed", change.before);
    print('+', "added", change.after);
  }
  co_return Result<void>();
}

Task<Result<void>> gather_snapshot_change(std::vector<metadata::SnapshotChange>& all,
                                          metadata::SnapshotChange change) {
  all.push_back(std::move(change));
  co_return Result<void>();
}

// Compares a snapshot with the live tree, through a temporary snapshot. That is deleted before
// printing, because SIGPIPE would otherwise leave it behind.
Task<Result<void>> diff_with_present(Context context, std::string path,
                                     metadata::SnapshotNumber earlier) {
  std::string directory = path;
  for (; directory != "/"; directory = parent_path(directory)) {
    const auto found = co_await context.client.attributes(directory);
    if (found && found->kind == metadata::EntryKind::kDirectory) break;
    if (!found && !found.error().is(Code::kNotFound) && !found.error().is(Code::kPrecondition))
      co_return fail(found.error());
  }
  CO_TRY(now, co_await procedures::create_dated_snapshot(context.env, context.client,
                                                         {directory, "diff"}));
  std::vector<metadata::SnapshotChange> all;
  const auto compared = co_await nodes::diff_tree_snapshots(
      context.client, path, earlier, now.number,
      [&](auto change) { return gather_snapshot_change(all, std::move(change)); });
  if (!co_await nodes::delete_tree_snapshot(context.client, now.number, true))
    context.output.note(fmt::format("snapshot {} of {} may remain; delete it", now.name, now.path));
  CO_TRY_VOID(compared);
  if (now.unsealed_files > 0) context.output.note(nodes::missing_records_warning(now));
  for (auto& change : all)
    CO_TRY_VOID(co_await print_snapshot_change(context.output, std::move(change)));
  co_return Result<void>();
}

Task<Result<void>> print_snapshot_diff(Context context, TreeSnapshotRequest request) {
  CO_TRY(path, remote_path(request.path));
  CO_TRY(from, co_await nodes::find_tree_snapshot(context.client, path, request.name));
  if (request.later.empty()) co_return co_await diff_with_present(context, path, from.number);
  CO_TRY(to, co_await nodes::find_tree_snapshot(context.client, path, request.later));
  const BrokenPipeStop broken_pipe;
  co_return co_await nodes::diff_tree_snapshots(
      context.client, path, from.number, to.number,
      [&](auto change) { return print_snapshot_change(context.output, std::move(change)); });
}

// Adds --snapshot. The name is looked up for the command's first path argument.
void add_snapshot_option(CLI::App& command) {
  const auto choose = [&command](const std::string& name) {
    const auto places = command.get_options([](CLI::Option* one) { return one->get_positional(); });
    const std::string typed = places.front()->empty() ? "/" : places.front()->results().front();
    if (command.get_name() == "sync" && !typed.starts_with("dogfs:"))
      throw CLI::ValidationError("--snapshot", "a snapshot is read-only, so it must be FROM");
    if (const auto valid = metadata::check_snapshot_name(name); !valid)
      throw CLI::ValidationError("--snapshot", valid.error().message);
    const auto path = remote_path(typed);
    if (!path) throw CLI::ValidationError(path.error().message);
    read_at_snapshot(*path, name, fmt::format("dogfs {} {}", command.get_name(), *path));
  };
  command.add_option_function<std::string>("--snapshot", choose,
                                           "Read the files as they are in this snapshot");
}

}  // namespace

void add_snapshot_commands(CLI::App& app, Output& output) {
  for (const char* reading :
       {"cat", "du", "find", "get", "head", "ls", "stat", "sum", "sync", "tree", "why"})
    add_snapshot_option(*app.get_subcommand(reading));
  CLI::App& group =
      *app.add_subcommand("snapshot", "Keep and restore earlier states of a directory");
  group.require_subcommand(1);

  auto create =
      add_client_command(group, output, "create", "Take a snapshot of a directory or a bucket",
                         create_snapshot_as_asked);
  create.command.argument("PATH", create.request->path)
      .argument("NAME", create.request->name,
                "Letters, digits, '.', '_' and '-' [default: manual-DATE-TIME]", "")
      .option("--keep-until", create.request->keep_until,
              "Nobody can delete it before this date, or for this time: 2040-01-31, 90d");
  auto list = add_client_command(group, output, "list", "List snapshots, the oldest first",
                                 print_tree_snapshots);
  list.command.argument("PATH", list.request->path, "Only snapshots at, above or below it", "/");
  auto diff = add_client_command(group, output, "diff", "List the changes since a snapshot",
                                 print_snapshot_diff);
  diff.command.argument("PATH", diff.request->path)
      .argument("NAME", diff.request->name)
      .argument("LATER", diff.request->later, "Another snapshot [default: the present]", "");
  add_snapshot_restore_command(group, output);
  auto erase = add_client_command(group, output, "delete", "Delete snapshots of a directory",
                                  delete_snapshots_as_asked);
  erase.command.argument("PATH", erase.request->path)
      .arguments("NAME", erase.request->names)
      .flag("--force", erase.request->force, "Also if it is being read; its readers then fail");
  auto keep = add_client_command(group, output, "keep", "Protect a snapshot from deletion",
                                 keep_snapshot_as_asked);
  keep.command.argument("PATH", keep.request->path)
      .argument("NAME", keep.request->name)
      .option("--keep-until", keep.request->keep_until,
              "A date or a time span, which can only be extended: 2040-01-31, 90d");
  add_snapshot_schedule_command(group, output);
}

}  // namespace dogfs::tool
