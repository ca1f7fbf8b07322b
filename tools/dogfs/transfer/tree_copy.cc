#include "tools/dogfs/transfer/tree_copy.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/env/await_both.h"
#include "core/env/run_concurrently.h"
#include "core/namespace/api/path.h"
#include "tools/dogfs/transfer/carried_attributes.h"
#include "tools/dogfs/transfer/local_tree.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/remote_tree.h"
#include "tools/dogfs/transfer/reserved_names.h"

namespace dogfs::tool {
namespace {

constexpr size_t kDirectoriesAtOnce = 32;

struct Directory {
  std::string path;
  PreservedAttributes attributes;
};

// Whether a directory was created just now, or existed before.
enum class CreatedDirectory { kNow, kBefore };

Task<Result<CreatedDirectory>> make_remote(nodes::Client& client, Directory directory,
                                           bool parents) {
  auto made = co_await client.make_directory(directory.path, false, std::nullopt);
  if (!made && made.error().is(Code::kNotFound) && parents)
    made = co_await client.make_directory(directory.path, true, std::nullopt);
  if (!made && !made.error().is(Code::kExists)) co_return fail(std::move(made).error());
  if (!made) {
    CO_TRY(found, co_await client.stat(directory.path));
    if (found.attributes.kind == metadata::EntryKind::kDirectory)
      co_return CreatedDirectory::kBefore;
    co_return fail(Code::kExists, "{} is a file, but a directory is needed there", directory.path);
  }
  metadata::SetAttributes changes{.path = directory.path};
  changes.mode = directory.attributes.mode;
  changes.modified = directory.attributes.modified;
  if (!changes.mode && !changes.modified) co_return CreatedDirectory::kNow;
  const auto changed = co_await client.set_attributes(std::move(changes));
  if (!changed && !changed.error().is(Code::kUnsupported))
    co_return fail(changed.error().in(directory.path));
  co_return CreatedDirectory::kNow;
}

Task<> create_or_report(Transfers& transfers, Directory directory) {
  const auto made = co_await make_remote(transfers.context().client, std::move(directory), false);
  if (!made) transfers.failed(made.error());
}

size_t depth_of(const TreeEntry& entry) {
  return static_cast<size_t>(std::ranges::count(entry.path, '/'));
}

// Removes from the tree each directory, with its subtree, whose local path is a symbolic link.
Tree without_linked(Transfers& transfers, Tree tree, const std::string& local) {
  Tree rest;
  std::string link;
  for (TreeEntry& entry : tree) {
    if (!link.empty() && is_below(entry.path, link)) continue;
    const std::string place = local_path_below(local, entry.path);
    if (std::error_code error; entry.directory && std::filesystem::is_symlink(place, error)) {
      link = entry.path;
      transfers.failed(
          {Code::kExists, fmt::format("{} is a link, but a directory is needed there; remove the "
                                      "link, or get that directory with a separate command",
                                      place)});
    } else {
      rest.push_back(std::move(entry));
    }
  }
  return rest;
}

Task<> keep_top(nodes::Client& client, std::string path, Result<PreservedAttributes>& top) {
  top = co_await top_attributes(client, std::move(path));
}

// Reads the source directory's attributes, and warns if the copy may omit old object versions.
Task<Result<PreservedAttributes>> stat_top_directory(Context context, std::string path) {
  Result<PreservedAttributes> top;
  co_await nursery(context.env, [&](Nursery& children) {
    children.spawn(keep_top(context.client, path, top));
    children.spawn(note_omitted_versions(context.client, context.output, path));
    return children.join();
  });
  co_return top;
}

}  // namespace

Tree directories_of(const Tree& tree) {
  Tree out;
  std::ranges::copy_if(tree, std::back_inserter(out), &TreeEntry::directory);
  return out;
}

Task<Result<PreservedAttributes>> top_attributes(nodes::Client& client, std::string path) {
  if (path == "/") co_return PreservedAttributes();
  CO_TRY(found, co_await client.stat(path));
  co_return preserved_attributes(found.attributes);
}

std::string local_path_below(const std::string& directory, const std::string& path) {
  if (path.empty()) return directory;
  return directory.ends_with('/') ? directory + path : directory + "/" + path;
}

std::vector<FileCopy> copies_of(const Tree& tree, const std::string& local,
                                const std::string& path) {
  std::vector<FileCopy> files;
  for (const TreeEntry& entry : tree)
    if (!entry.directory)
      files.push_back({.local = local_path_below(local, entry.path),
                       .path = path_below(path, entry.path),
                       .bytes = entry.target.empty() ? entry.bytes : 0,
                       .attributes = entry.attributes,
                       .in_tree = true,
                       .target = entry.target});
  return files;
}

// Directories of the same depth are created concurrently.
Task<Result<bool>> make_remote_directories(Transfers& transfers, std::string path,
                                           PreservedAttributes top, Tree directories) {
  CreatedDirectory top_made = CreatedDirectory::kBefore;
  if (path != "/") {
    CO_TRY(made, co_await make_remote(transfers.context().client, {path, top}, true));
    top_made = made;
  }
  std::ranges::sort(directories, {}, depth_of);
  for (auto begin = directories.begin(); begin != directories.end();) {
    const auto end = std::find_if(begin, directories.end(), [&](const TreeEntry& entry) {
      return depth_of(entry) != depth_of(*begin);
    });
    co_await run_concurrently(transfers.context().env, kDirectoriesAtOnce,
                              static_cast<size_t>(end - begin), [&](size_t i) {
                                const TreeEntry& entry = begin[static_cast<std::ptrdiff_t>(i)];
                                return create_or_report(
                                    transfers, {path_below(path, entry.path), entry.attributes});
                              });
    begin = end;
  }
  co_return top_made == CreatedDirectory::kNow;
}

Tree storable_entries(Transfers& transfers, const std::string& local, const WalkedTree& walked,
                      const Selection& selection) {
  const PathFilter& filter = selection.filter();
  for (const Error& error : walked.unreadable) transfers.failed(error);
  for (const SpecialEntry& entry : walked.special)
    if (entry.links_to_directory ? filter.enters(entry.path) : filter.takes(entry.path, false))
      transfers.left_out(entry.reason);
  for (const TreeEntry& entry : walked.tree) {
    const auto free = check_not_bookkeeping(local_path_below(local, entry.path),
                                            selection.cluster_path(entry.path));
    if (!free && filter.takes(entry.path, entry.directory)) transfers.left_out(free.error());
  }
  Tree storable;
  std::string refused;  // the last refused path; its subtree is skipped, too
  for (TreeEntry& entry : selection.to_copy(walked.tree)) {
    if (is_below(entry.path, refused)) continue;
    const std::string path = selection.cluster_path(entry.path);
    if (const auto valid = metadata::parse_path(path); !valid) {
      transfers.failed(valid.error());
      refused = entry.path;
    } else {
      storable.push_back(std::move(entry));
    }
  }
  return storable;
}

Tree fetchable_entries(Transfers& transfers, Tree tree, const Selection& selection) {
  tree = selection.to_copy(std::move(tree));
  std::erase_if(tree, [&](const TreeEntry& entry) {
    return !transfers.fetches(selection.cluster_path(entry.path), entry.type);
  });
  return tree;
}

Task<Result<void>> put_tree(Transfers& transfers, std::string local, std::string path,
                            PathFilter filter, PreviousFile before, nodes::PutOptions options) {
  const Selection selection(std::move(filter), path);
  CO_TRY(walked,
         co_await walk_local_tree(transfers.context().env, local, selection, transfers.links()));
  const Tree tree = storable_entries(transfers, local, walked, selection);
  CO_TRY(is_new,
         co_await make_remote_directories(transfers, path, walked.top, directories_of(tree)));
  co_await transfers.put(copies_of(tree, local, path), is_new ? PreviousFile::kNothing : before,
                         std::move(options));
  co_return Result<void>();
}

Task<Result<Tree>> make_local_directories(Transfers& transfers, std::string local,
                                          PreservedAttributes top, Tree directories) {
  CO_TRY(top_is_new, make_local_directory(local, top.mode));
  Tree made;
  if (top_is_new) made.push_back({.path = "", .directory = true, .attributes = top});
  for (TreeEntry& directory : directories) {
    const auto is_new =
        make_local_directory(local_path_below(local, directory.path), directory.attributes.mode);
    if (!is_new) transfers.failed(is_new.error());
    if (is_new && *is_new) made.push_back(std::move(directory));
  }
  co_return made;
}

Task<Result<void>> get_tree(Transfers& transfers, std::string path, std::string local,
                            PathFilter filter) {
  CO_TRY_VOID(transfers.fetched_links().check_not_among(local));
  const Context& context = transfers.context();
  const Selection selection(std::move(filter), path);
  auto [walked, of_top] = co_await await_both(
      context.env,
      walk_remote_tree(context.env, context.client, path, HiddenParts::kSkipped, selection),
      stat_top_directory(context, path));
  CO_TRY(tree, std::move(walked));
  CO_TRY(top, std::move(of_top));
  tree = without_linked(transfers, fetchable_entries(transfers, std::move(tree), selection), local);
  transfers.writable().unlock(local, top, tree);
  CO_TRY(made, co_await make_local_directories(transfers, local, top, directories_of(tree)));
  co_await transfers.get(copies_of(tree, local, path));
  transfers.writable().restore();
  co_return co_await finish_local_directories(context.env, local, std::move(made));
}

}  // namespace dogfs::tool
