// `dogfs backup ls` and `dogfs backup find`. Lines are printed as they are found.

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/namespace/api/file_type_keys.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/backup/browser.h"
#include "nodes/backup/entries.h"
#include "nodes/client/procedures/deep_directories.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/gateway/backup/backup_commands.h"
#include "tools/gateway/backup/store_session.h"

namespace dogfs::tool {
namespace {

struct BrowseRequest {
  StoreRequest store;
  std::string path;
  std::optional<uint64_t> number;
  bool recursive = false;
  bool versions = false;
};

Result<std::string> browsed_path(const std::string& typed) {
  return procedures::exceeds_path_limits(typed) && backup::saved_names(typed) ? typed
                                                                              : remote_path(typed);
}

bool matches_saved_name(std::string_view pattern, std::string_view name) {
  return name == pattern || matches_pattern(pattern, name);
}

// Matches a path against a pattern's components. "**" matches any number of components.
bool matches_saved_path(const std::vector<std::string>& patterns, const std::string& path) {
  const auto names = backup::saved_names(path).value_or(std::vector<std::string>());
  std::vector<bool> fits(names.size() + 1);  // fits[i]: the patterns so far match i components
  fits[0] = true;
  for (const std::string& pattern : patterns) {
    if (pattern == "**") {
      std::fill(std::ranges::find(fits, true), fits.end(), true);
      continue;
    }
    for (size_t i = names.size(); i > 0; --i)
      fits[i] = fits[i - 1] && matches_saved_name(pattern, names[i - 1]);
    fits[0] = false;
  }
  return fits.back();
}

// One run of `dogfs backup ls` or `dogfs backup find`.
class BrowseCommand {
 public:
  BrowseCommand(StoreSession& session, Output& output, const BrowseRequest& request)
      : repository_(session.repository()), output_(output), request_(request) {}

  Task<Result<void>> list() {
    CO_TRY(path, browsed_path(request_.path));
    CO_TRY_VOID(co_await read_store());
    bool exists = false;
    for (const backup::Manifest* manifest : backups_to_list(path)) {
      const bool is_above = !metadata::is_at_or_below(path, manifest->path);
      const std::string top = is_above ? manifest->path : path;
      backup::Browser browser(repository_, options());
      CO_TRY(records, co_await browser.look_up(manifest, top));
      exists = exists || !records.empty();
      for (const backup::Record& record : records)
        if (record.image.is_directory)
          CO_TRY_VOID(co_await browser.list(manifest, top, record));
        else
          print(*manifest, top, record);
    }
    if (exists || is_damaged_) co_return Result<void>();
    co_return fail(
        Code::kNotFound, "{} has no {}; to search all backups: dogfs backup find",
        request_.number ? fmt::format("backup {}", *request_.number) : "the newest backup",
        metadata::shown(path));
  }

  Task<Result<void>> find() {
    CO_TRY(path, browsed_path(request_.path));
    const bool is_absolute =
        request_.path.starts_with('/') || request_.path.starts_with("dogfs:") || path == "/";
    CO_TRY_VOID(co_await read_store());
    if (is_absolute)
      CO_TRY_VOID(co_await find_path(path));
    else
      path.insert(0, "/**");
    // Treat the argument as a glob pattern only if no such literal path was found.
    if (printed_ == 0 && is_pattern(path)) CO_TRY_VOID(co_await find_pattern(path));
    if (printed_ > 0 || is_damaged_) co_return Result<void>();
    co_return fail(Code::kNotFound, "{} was not found in {}; try a pattern such as '*report*'{}",
                   metadata::shown(request_.path), counted(backups_.size(), "backup"),
                   request_.versions ? "" : ", or --versions");
  }

 private:
  void report_damage(const Error& error) {
    is_damaged_ = true;
    output_.error(error);
  }

  Task<Result<void>> read_store() {
    CO_TRY_VOID(co_await repository_.open());
    CO_TRY(all, co_await repository_.manifests());
    const auto is_other = [this](const backup::Manifest& manifest) {
      return request_.number && manifest.number != request_.number;
    };
    for (const backup::Manifest& manifest : all.damaged)
      if (!is_other(manifest))
        report_damage({Code::kCorrupt, fmt::format("backup {}: the object {} is damaged",
                                                   manifest.number, manifest.object)});
    backups_ = std::move(all.intact);
    std::erase_if(backups_, is_other);
    if (backups_.empty() && !is_damaged_)
      co_return fail(Code::kNotFound, "the store has no backup{}; see: dogfs backup list",
                     request_.number ? fmt::format(" {}", *request_.number) : "s");
    co_return co_await repository_.load_index(backup::Repository::Doomed::kRead);
  }

  // For each cluster, the newest backup that covers the path, or else the newest backup of each
  // directory below the path. Complete backups come before all others.
  std::vector<const backup::Manifest*> backups_to_list(const std::string& path) const {
    const auto covers = [&](const backup::Manifest& manifest) {
      return metadata::is_at_or_below(path, manifest.path);
    };
    const bool is_covered = std::ranges::any_of(backups_, covers);
    std::map<std::pair<ClusterId, std::string>, const backup::Manifest*> newest;
    for (const backup::Manifest& manifest : backups_) {
      if (is_covered ? !covers(manifest) : !metadata::is_at_or_below(manifest.path, path)) continue;
      const backup::Manifest*& known =
          newest[{manifest.cluster, is_covered ? path : manifest.path}];
      if (known == nullptr || manifest.is_complete() || !known->is_complete()) known = &manifest;
    }
    const auto chosen = newest | std::views::values;
    return {chosen.begin(), chosen.end()};
  }

  backup::BrowseOptions options() {
    return {.found = std::bind_front(&BrowseCommand::print, this),
            .recursive = request_.recursive,
            .versions = request_.versions,
            .observer = {.fails = std::bind_front(&BrowseCommand::report_damage, this)}};
  }

  Task<Result<void>> find_path(std::string path) {
    backup::Browser browser(repository_, options());
    for (const backup::Manifest& manifest : backups_) {
      // A backup of a directory below the path holds a part of the path's tree.
      const std::string top = metadata::is_at_or_below(manifest.path, path) ? manifest.path : path;
      CO_TRY(records, co_await browser.look_up(&manifest, top));
      for (const backup::Record& record : records) print(manifest, top, record);
    }
    co_return Result<void>();
  }

  Task<Result<void>> find_pattern(std::string pattern) {
    CO_TRY(patterns, backup::saved_names(pattern));
    backup::BrowseOptions search = options();
    search.recursive = true;
    search.matches = std::bind_front(matches_saved_name, patterns.back());
    search.found = [&](const auto& manifest, const std::string& path, const auto& record) {
      if (matches_saved_path(patterns, path)) print(manifest, path, record);
    };
    std::string fixed = pattern;
    while (is_pattern(fixed)) fixed = parent_path(fixed);
    backup::Browser browser(repository_, search);
    for (const backup::Manifest& manifest : backups_) {
      search.found(manifest, manifest.path, manifest.root);
      const std::string top =
          metadata::is_at_or_below(manifest.path, fixed) ? manifest.path : fixed;
      CO_TRY(records, co_await browser.look_up(&manifest, top));
      for (const backup::Record& record : records)
        if (record.image.is_directory) CO_TRY_VOID(co_await browser.list(&manifest, top, record));
    }
    co_return Result<void>();
  }

  void print(const backup::Manifest& manifest, const std::string& path,
             const backup::Record& record) {
    const metadata::EntryImage& image = record.image;
    const std::string modified = utc(image.names_modified.value_or(image.modified));
    nlohmann::json row{{"backup", manifest.number},
                       {"taken", utc(manifest.taken)},
                       {"path", path},
                       {"type", image.is_directory ? "directory" : "file"},
                       {"bytes", image.length},
                       {"modified", modified},
                       {"current", !backup::is_history(record)}};
    std::string name = image.is_directory && path != "/" ? path + '/' : path;
    if (image.type != metadata::FileType::kRegular) row["file_type"] = file_type_key(image.type);
    if (image.type == metadata::FileType::kSymlink) name += " -> " + image.target;
    if (!image.target.empty() && is_utf8(image.target)) row["target"] = image.target;
    const metadata::Labels& labels = image.attributes.labels;
    const auto version = find_label(labels, metadata::LabelKind::kXattr, metadata::kVersionLabel);
    const bool is_marker = has_label(labels, metadata::kMarkerLabel);
    if (version || record.sequence != 0)
      row.update({{"version", version.value_or("null")}, {"delete_marker", is_marker}});
    if (record.sequence != 0)
      name += fmt::format(" ({} {})", is_marker ? "delete marker" : "noncurrent version",
                          version.value_or("null"));
    output_.object(row);
    constexpr std::string_view kColumns = "{:<6}  {:<20}  {:>6}  {:<20}  {}";
    if (printed_++ == 0)
      output_.line(fmt::format(kColumns, "BACKUP", "TAKEN", "SIZE", "MODIFIED", "PATH"));
    output_.line(fmt::format(kColumns, manifest.number, utc(manifest.taken),
                             image.is_directory ? "-" : short_bytes(image.length), modified,
                             printable(name)));
  }

  backup::Repository& repository_;
  Output& output_;
  const BrowseRequest& request_;
  std::vector<backup::Manifest> backups_;  // sorted by backup number
  uint64_t printed_ = 0;
  bool is_damaged_ = false;
};

using BrowseStep = Task<Result<void>> (BrowseCommand::*)();

Task<Result<void>> browse_backups(StoreSession& session, Output& output, BrowseRequest request,
                                  BrowseStep step) {
  BrowseCommand command(session, output, request);
  co_return co_await (command.*step)();
}

}  // namespace

void add_backup_browse_commands(CLI::App& backup, Output& output) {
  const auto request = std::make_shared<BrowseRequest>();
  const auto add = [&](const char* name, const char* what, BrowseStep step) {
    Command command(backup, name, what);
    output.add_json_option(command.app());
    request->store.add_options(command.argument("STORE", request->store.address, kStoreHelp));
    command.flag("--versions", request->versions, "Include noncurrent versions and delete markers");
    return command.on_run([&output, request, step] {
      run_with_store(output, request->store, [&](StoreSession& session) {
        return browse_backups(session, output, *request, step);
      });
    });
  };
  add("ls", "List the files in a backup", &BrowseCommand::list)
      .argument("PATH", request->path, "A directory or a file, as it was named in the cluster", "/")
      .number("--backup", request->number, "Number of the backup (default: the newest complete)")
      .flag("-r,-R,--recursive", request->recursive, "Also list the directories below");
  add("find", "Show the backups that hold a path or a name", &BrowseCommand::find)
      .argument("PATH", request->path,
                "A path from /, or the end of a path; it may have * ** ? [a-z]")
      .number("--backup", request->number, "Search only this backup");
}

}  // namespace dogfs::tool
