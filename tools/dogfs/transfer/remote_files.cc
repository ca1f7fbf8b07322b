#include "tools/dogfs/transfer/remote_files.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "core/base/outcome.h"
#include "core/namespace/api/path.h"
#include "nodes/client/procedures/continued_put.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/row.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/reserved_names.h"

namespace dogfs::tool {
namespace {

bool is_gone(const Error& error) {
  if (error.is(ErrorReason::kNoSnapshot)) return false;
  return error.is(Code::kNotFound) || error.is(Code::kPrecondition);
}

bool is_directory(const metadata::Attributes& attributes) {
  return attributes.kind == metadata::EntryKind::kDirectory;
}

Task<Result<void>> look(nodes::Client& client, PathExpansion& expansion, PathExpansion::Look place,
                        bool directories) {
  if (!place.lists) {
    auto found = co_await client.attributes(place.path);
    if (!found && !is_gone(found.error())) co_return fail(std::move(found).error());
    if (found && (!directories || is_directory(*found))) expansion.found(place);
    co_return Result<void>();
  }
  DirectoryReader reader(client, place.path);
  while (!reader.at_end()) {
    auto page = co_await reader.next();
    if (!page && is_gone(page.error())) break;
    if (!page) co_return fail(std::move(page).error());
    for (const auto& entry : *page) {
      if (is_reserved(path_below(place.path, entry.name))) continue;
      const bool directory = is_directory(entry.attributes);
      if (directory || !directories) expansion.found_entry(place, entry.name, directory);
    }
  }
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> expand_pattern(nodes::Client& client, std::string pattern,
                                                      bool directories) {
  PathExpansion expansion(pattern);
  while (auto place = expansion.next())
    CO_TRY_VOID(co_await look(client, expansion, *std::move(place), directories));
  auto paths = expansion.take_paths();
  if (paths.empty()) co_return fail(Code::kNotFound, "nothing matches {}", pattern);
  co_return paths;
}

struct Item {
  std::string path;
  std::optional<Error> wrong;  // why the argument could not be expanded
};

Task<Result<void>> perform_each(Output& output, std::vector<Item> items, PerPath perform,
                                bool forgiving) {
  size_t failed = 0;
  for (auto& item : items) {
    Result<void> done;
    if (item.wrong)
      done = fail(*std::move(item.wrong));
    else
      done = co_await perform(std::move(item.path));
    if (done || (forgiving && done.error().is(Code::kNotFound))) continue;
    if (items.size() == 1 || is_transient_refusal(done.error())) co_return done;
    output.error(done.error());
    ++failed;
  }
  if (failed > 0) output.note(fmt::format("{} of {} failed", failed, items.size()));
  co_return Result<void>();
}

}  // namespace

Task<Result<std::vector<std::string>>> expand_path(nodes::Client& client, std::string typed) {
  CO_TRY(path, remote_path(typed));
  const bool directory = names_directory(typed) && path != "/";
  const bool pattern = is_pattern(path);
  if (directory || pattern) {
    auto found = co_await client.attributes(path);
    if (!found && pattern && is_gone(found.error()))
      co_return co_await expand_pattern(client, path, directory);
    if (!found) co_return fail(std::move(found).error());
    if (directory && !is_directory(*found))
      co_return fail(Code::kPrecondition,
                     "{} is a file, not a directory; leave out the slash at its end", path);
  }
  co_return std::vector<std::string>{path};
}

Task<Result<std::vector<std::string>>> expand_paths(nodes::Client& client,
                                                    std::vector<std::string> typed) {
  std::vector<std::string> all;
  for (const auto& argument : typed) {
    CO_TRY(paths, co_await expand_path(client, argument));
    std::ranges::move(paths, std::back_inserter(all));
  }
  co_return all;
}

Task<Result<std::set<std::string>>> dotted_paths(nodes::Client& client,
                                                 std::vector<std::string> typed) {
  std::erase_if(typed, [](const std::string& path) { return !ends_with_dot(path); });
  CO_TRY(paths, co_await expand_paths(client, std::move(typed)));
  co_return std::set<std::string>(paths.begin(), paths.end());
}

Task<Result<void>> for_all(Output& output, std::vector<std::string> paths, PerPath perform) {
  std::vector<Item> items;
  items.reserve(paths.size());
  for (auto& path : paths) items.push_back({std::move(path), std::nullopt});
  return perform_each(output, std::move(items), std::move(perform), false);
}

Task<Result<void>> for_each_path(nodes::Client& client, Output& output,
                                 std::vector<std::string> typed, PerPath perform, bool forgiving) {
  std::vector<Item> items;
  for (auto& argument : typed) {
    auto paths = co_await expand_path(client, argument);
    if (!paths) {
      items.push_back({std::move(argument), std::move(paths).error()});
      continue;
    }
    for (auto& path : *paths) items.push_back({std::move(path), std::nullopt});
  }
  co_return co_await perform_each(output, std::move(items), std::move(perform), forgiving);
}

Task<> note_omitted_versions(nodes::Client& client, Output& output, std::string path) {
  std::vector<std::string> tops{path};
  if (path == "/") tops = (co_await expand_pattern(client, "/*", true)).value_or(tops);
  for (const std::string& top : tops) {
    if (!(co_await procedures::keeps_versions(client, top + '/')).value_or(false)) continue;
    const std::string warning =
        fmt::format("{} is versioned: noncurrent versions and object locks are not copied",
                    metadata::shown(top));
    show_row(output, {{"warning", warning}});
    output.note(warning);
  }
}

Task<Result<std::vector<metadata::ListEntry>>> DirectoryReader::next() {
  CO_TRY(entries, co_await pages_.next());
  co_await measure(entries);
  co_return entries;
}

Task<> DirectoryReader::measure(std::vector<metadata::ListEntry>& entries) {
  for (auto& entry : entries) {
    if (!entry.attributes.appending) continue;
    const auto found = co_await client_.stat(path_below(path_, entry.name));
    if (found && found->attributes.id == entry.attributes.id)
      entry.attributes.length = found->attributes.length;
    // Stop here, because each remaining file would wait for the same timeout.
    if (!found && !is_gone(found.error()) && !found.error().is(Code::kCorrupt)) co_return;
  }
}

Task<Result<void>> walk(nodes::Client& client, std::string directory, Visit visit, uint32_t depth) {
  DirectoryReader reader(client, directory);
  while (!reader.at_end()) {
    auto page = co_await reader.next();
    if (!page && depth > 1 && is_gone(page.error())) co_return Result<void>();
    if (!page) co_return fail(std::move(page).error());
    std::erase_if(*page, [&](const metadata::ListEntry& entry) {
      return path_below(directory, entry.name) == kTrashPath;
    });
    for (const auto& entry : *page) {
      const Visited visited{.path = path_below(directory, entry.name),
                            .entry = entry,
                            .depth = depth,
                            .last = reader.at_end() && &entry == &page->back()};
      CO_TRY(enters, visit(visited));
      if (enters && visited.directory())
        CO_TRY_VOID(co_await walk(client, visited.path, visit, depth + 1));
    }
  }
  co_return Result<void>();
}

}  // namespace dogfs::tool
