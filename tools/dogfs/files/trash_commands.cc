#include "tools/dogfs/files/trash_commands.h"

#include <algorithm>
#include <map>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "core/base/words.h"
#include "core/env/env.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/client/procedures/restore.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

using metadata::ListEntry;

struct TrashRequest {
  std::string cluster;
  std::vector<std::string> paths;
  std::string time;
  std::string to;
  bool merge = false;
};

// --- Listing ---

void show_removed(Output& output, const ListEntry& entry) {
  const std::string path = path_below(kTrashPath, entry.name);
  Row row = entry_row(entry.attributes);
  row.emplace_back("path", path);
  if (entry.attributes.removed) {
    row.emplace_back("was", entry.attributes.removed->path);
    row.emplace_back("removed", utc(entry.attributes.removed->at));
  }
  show_row(output, row);
}

// The paths stay outside the table, which would drop a blank at the end of a name.
void list_removed(Output& output, const std::vector<ListEntry>& entries) {
  Table table({{"", Table::Align::kLeft}, {"", Table::Align::kRight}});
  for (const ListEntry& entry : entries) {
    const metadata::Attributes& attributes = entry.attributes;
    const bool directory = attributes.kind == metadata::EntryKind::kDirectory;
    table.add({attributes.removed ? utc(attributes.removed->at) : "",
               directory ? "-" : fmt::to_string(attributes.length)});
  }
  const std::vector<std::string> lines = table.lines();
  for (size_t i = 0; i < entries.size(); ++i) {
    const auto& removed = entries[i].attributes.removed;
    show_removed(output, entries[i]);
    output.line(lines[i] + "  " +
                printable(removed ? removed->path : path_below(kTrashPath, entries[i].name)));
  }
}

Task<Result<void>> show_trash(Context context, TrashRequest) {
  CO_TRY(status, co_await context.client.cluster_status());
  CO_TRY(entries, co_await procedures::removed_entries(context.client));
  DirectoryReader trash(context.client, std::string(kTrashPath));
  co_await trash.measure(entries);
  list_removed(context.output, entries);
  const uint64_t kept = status.settings.trash_seconds;
  context.output.line(
      kept == 0
          ? "removed files are not kept; to keep them: dogfs trash 30d"
          : fmt::format("{}removed files are kept for {}; to restore a file: dogfs trash "
                        "restore PATH",
                        entries.empty() ? "the trash is empty; " : "", format_age_in_words(kept)));
  co_return Result<void>();
}

// --- Retention time ---

// Counts the entries that would be purged if the retention time were `seconds`.
uint64_t count_older(const std::vector<ListEntry>& entries, uint64_t seconds, WallTime now) {
  return static_cast<uint64_t>(std::ranges::count_if(entries, [&](const ListEntry& entry) {
    if (!entry.attributes.removed) return seconds == 0;
    const int64_t since = now.nanoseconds - entry.attributes.removed->at.nanoseconds;
    return static_cast<uint64_t>(std::max<int64_t>(since, 0)) / 1'000'000'000 >= seconds;
  }));
}

std::string entries_text(uint64_t count) { return counted(count, "entry", "entries"); }

// Whether the command was typed at a shell prompt, where it leads its own process group. The
// commands of a script are in the script's group.
bool is_typed() { return ::isatty(STDIN_FILENO) == 1 && ::getpgrp() == ::getpid(); }

// Rejects an interactive `dogfs trash 30` that would purge files, since the user probably means
// days. In scripts a bare number still means seconds, for compatibility.
Result<void> check_meant(const TrashRequest& request, uint64_t seconds, uint64_t dropped) {
  const bool number = request.time.find_first_not_of("0123456789") == std::string::npos;
  if (!number || seconds == 0 || dropped == 0 || !is_typed()) return {};
  return fail(
      Code::kPrecondition,
      "{0} without a unit are seconds, and {1} in the trash would be removed for good. Write "
      "{0}d for days, or {0}s if you mean it",
      request.time, entries_text(dropped));
}

Task<Result<void>> set(Context context, TrashRequest request) {
  if (request.time == "empty")
    co_return fail(Code::kInvalid,
                   "'empty' is not a time; to empty the trash: dogfs rm -r /.trash");
  if (request.time == "ls")
    co_return fail(Code::kInvalid, "'ls' is not a time; to see the trash: dogfs trash list");
  CO_TRY(seconds, parse_age(request.time, 's'));
  CO_TRY(status, co_await context.client.cluster_status());
  uint64_t dropped = 0;
  if (seconds < status.settings.trash_seconds) {
    CO_TRY(entries, co_await procedures::removed_entries(context.client));
    dropped = count_older(entries, seconds, context.env.wall_now());
  }
  CO_TRY_VOID(check_meant(request, seconds, dropped));
  CO_TRY_VOID(co_await context.client.set_trash(seconds));
  show_row(context.output, {{"trash_seconds", seconds}, {"dropped", dropped}});
  context.output.line(
      fmt::format("from now on, removed files are {}{}",
                  seconds == 0 ? "not kept" : "kept for " + format_age_in_words(seconds),
                  dropped == 0 ? ""
                               : fmt::format("; {} in the trash {} now removed for good",
                                             entries_text(dropped), dropped == 1 ? "is" : "are")));
  co_return Result<void>();
}

Task<Result<void>> set_or_show(Context context, TrashRequest request) {
  return request.time.empty() ? show_trash(context, std::move(request))
                              : set(context, std::move(request));
}

// --- Restoring ---

using procedures::TrashRestore;

Task<Result<void>> put_back(Context context, TrashRestore what) {
  auto moved = co_await procedures::move_back(context.client, what);
  if (!moved && moved.error().is(Code::kExists)) {
    const bool directories = co_await procedures::are_directories(context.client, what);
    co_return fail(Code::kExists,
                   "{} already exists; to keep both, name another place: "
                   "dogfs trash restore {} --to PATH{}",
                   what.to, as_shell_word(what.from),
                   directories ? "; or join the two with --merge" : "");
  }
  if (!moved) co_return fail(std::move(moved).error());
  Row row{{"restored", what.to}, {"from", what.from}};
  const std::string warning = co_await nodes::warning_of_plain_files(context.client, what.to);
  if (!warning.empty()) {
    row.emplace_back("warning", warning);
    context.output.note(warning);
  }
  show_row(context.output, row);
  context.output.line(printable(what.to));
  co_return Result<void>();
}

// The entries of the trash when the command began.
class TrashContents {
 public:
  TrashContents(Context context, std::vector<ListEntry> entries, bool merge)
      : context_(context), entries_(std::move(entries)), merge_(merge) {}

  Task<Result<void>> restore(std::string typed) {
    CO_TRY(path, remote_path(typed));
    CO_TRY(found, co_await find(path));
    Result<void> failed;
    for (auto& what : found) {
      auto done = co_await procedures::restore(context_.client, std::move(what), options(true));
      if (done) continue;
      if (!failed) context_.output.error(failed.error());
      failed = std::move(done);
    }
    co_return failed;
  }

  // Restores to a given path, so it also works for entries whose original path is unknown.
  Task<Result<void>> restore_to(std::string typed, std::string place) {
    CO_TRY(path, remote_path(typed));
    CO_TRY(to, remote_destination(place, path));
    TrashRestore what{.from = path, .to = to};
    if (!procedures::is_below(path, kTrashPath)) {
      CO_TRY(found, co_await find(path));
      if (found.size() != 1)
        co_return fail(Code::kInvalid, "--to names the place of one path; {} stands for {}", path,
                       found.size());
      what.from = found[0].from;
    }
    co_return co_await procedures::restore(context_.client, std::move(what), options(false));
  }

 private:
  procedures::TrashRestoreOptions options(bool to_old_place) const {
    return {.to_old_place = to_old_place,
            .merge = merge_,
            .move = [this](TrashRestore what) { return put_back(context_, std::move(what)); },
            .on_failure = [this](const Error& error) { context_.output.error(error); }};
  }

  // Finds entries by original path, path in the trash, or pattern. The latest removal wins.
  Task<Result<std::vector<TrashRestore>>> find(std::string path) {
    for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
      if (path == path_below(kTrashPath, entry->name) && !entry->attributes.removed)
        co_return fail(Code::kNotFound,
                       "the original path of {} is unknown; name a place with --to PATH", path);
      const auto way = procedures::plan_trash_restore(*entry, path);
      if (!way) continue;
      CO_TRY(found, co_await procedures::find_in_trash(context_.client, way->from));
      // Match a top-level entry even if it was just restored, or an older copy would be restored
      // too.
      if (found || parent_path(way->from) == kTrashPath) co_return std::vector{*way};
    }
    CO_TRY(found, co_await matching(path));
    if (found.empty())
      co_return fail(Code::kNotFound, "{} is not in the trash; to list the trash: dogfs trash",
                     path);
    co_return found;
  }

  // The latest removal of each path that matches the pattern, also inside removed directories.
  Task<Result<std::vector<TrashRestore>>> matching(std::string pattern) {
    std::map<std::string, std::string> places;  // keyed by the original path
    for (const auto& entry : entries_) {
      if (!entry.attributes.removed) continue;
      const std::string top = path_below(kTrashPath, entry.name);
      const auto look = [&, top_before = entry.attributes.removed->path](const std::string& place) {
        const std::string before = top_before + place.substr(top.size());
        if (matches_path(pattern, before)) places[before] = place;
        return may_match_below(pattern, before);
      };
      if (!look(top) || entry.attributes.kind != metadata::EntryKind::kDirectory) continue;
      auto walked = co_await walk(context_.client, top, [&](const Visited& below) -> Result<bool> {
        return look(below.path);
      });
      if (!walked && !walked.error().is(Code::kNotFound)) co_return fail(walked.error());
    }
    std::vector<TrashRestore> found;
    found.reserve(places.size());
    for (const auto& [before, place] : places) found.push_back({place, before});
    co_return found;
  }

  const Context context_;
  const std::vector<ListEntry> entries_;
  const bool merge_;
};

Task<Result<void>> restore(Context context, TrashRequest request) {
  CO_TRY(entries, co_await procedures::removed_entries(context.client));
  TrashContents contents(context, std::move(entries), request.merge);
  if (!request.to.empty() && request.paths.size() != 1)
    co_return fail(Code::kInvalid, "--to names the place of one path, and {} are given",
                   request.paths.size());
  if (!request.to.empty()) co_return co_await contents.restore_to(request.paths[0], request.to);
  co_return co_await for_all(context.output, request.paths, [&contents](std::string typed) {
    return contents.restore(std::move(typed));
  });
}

}  // namespace

void add_trash_commands(CLI::App& app, Output& output) {
  auto trash = add_client_command(app, output, "trash",
                                  "List the trash, or set how long it keeps files", set_or_show);
  trash.command.may_have_subcommand().option(
      "SECONDS", trash.request->time,
      "How long, as in 12h or 30d; a number alone: seconds; 0: not at all");

  (void)add_client_command(trash.command.app(), output, "list", "List the trash", show_trash);

  auto back = add_client_command(trash.command.app(), output, "restore",
                                 "Restore removed files and directories", restore);
  back.command
      .arguments("PATH", back.request->paths, "Where they were, also patterns in quotes: '/logs/*'")
      .flag("--merge", back.request->merge,
            "Merge a directory into an existing directory; no file is replaced")
      .option("--to", back.request->to, "Another path; with a final slash, a directory");
  for (CLI::App* below : trash.command.app().get_subcommands([](CLI::App*) { return true; }))
    below->excludes(trash.command.app().get_option("SECONDS"));
}

}  // namespace dogfs::tool
