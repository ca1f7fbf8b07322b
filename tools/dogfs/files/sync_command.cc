#include "tools/dogfs/files/sync_command.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/client/procedures/continued_put.h"
#include "nodes/client/procedures/part_name.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/files/tree_options.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/transfer/file_transfer.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/local_paths.h"
#include "tools/dogfs/transfer/local_tree.h"
#include "tools/dogfs/transfer/remote_files.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/remote_tree.h"
#include "tools/dogfs/transfer/selection.h"
#include "tools/dogfs/transfer/sync_plan.h"
#include "tools/dogfs/transfer/transfers.h"
#include "tools/dogfs/transfer/tree_copy.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kClusterPrefix = "dogfs:";
constexpr size_t kComparedAtOnce = 8;

struct SyncRequest {
  std::string cluster;
  std::string from;
  std::string to;
  SyncRules rules;
  TreeOptions tree;
  std::optional<uint64_t> removals_max;
  bool dry_run = false;
};

struct SyncEndpoints {
  std::string local;
  std::string path;  // the path in the cluster
  bool upload = false;
  const std::string& from() const { return upload ? local : path; }
  const std::string& to() const { return upload ? path : local; }
};

Result<SyncEndpoints> sync_endpoints_of(const SyncRequest& request) {
  const bool from_cluster = request.from.starts_with(kClusterPrefix);
  const bool to_cluster = request.to.starts_with(kClusterPrefix);
  if (from_cluster && to_cluster)
    return fail(Code::kInvalid,
                "both paths are in the cluster; to copy a directory there: dogfs cp -r FROM TO");
  if (!from_cluster && !to_cluster)
    return fail(Code::kInvalid,
                "neither path is in the cluster; write dogfs: before that path, as in: dogfs sync "
                "photos dogfs:/photos");
  TRY(path, remote_path(from_cluster ? request.from : request.to));
  const std::string& local = from_cluster ? request.to : request.from;
  TRY_VOID(check_local_path(local));
  if (local == "-")
    return fail(Code::kInvalid, "sync cannot use standard input or output; name a directory");
  if (to_cluster && (path == kTrashPath || is_below(path, kTrashPath)))
    return fail(Code::kInvalid, "{} holds only removed files; name another directory", kTrashPath);
  return SyncEndpoints{.local = local, .path = path, .upload = to_cluster};
}

// Compares incoming bytes with a local file. The first difference fails the write, ending the get.
class ComparingSink final : public nodes::ByteSink {
 public:
  explicit ComparingSink(LocalSource& local) : local_(local) {}

  Task<Result<void>> write(Buffer bytes) override {
    while (!bytes.empty()) {
      CO_TRY(own, co_await local_.read(bytes.size()));
      differs_ = own.empty() || own.text() != bytes.text().substr(0, own.size());
      if (differs_) co_return fail(Code::kClosed, "they differ");
      bytes = bytes.suffix(own.size());
    }
    co_return Result<void>();
  }
  bool differs() const { return differs_; }

 private:
  LocalSource& local_;
  bool differs_ = false;
};

class Sync {
 public:
  Sync(Context context, SyncRequest request, SyncEndpoints sides, PathFilter filter,
       const TransferOptions& options)
      : context_(context),
        request_(std::move(request)),
        sides_(std::move(sides)),
        selection_(std::move(filter), sides_.path),
        transfers_(context, options) {}

  Task<Result<void>> run() {
    CO_TRY(from, co_await scan_source());
    CO_TRY(to, co_await scan_target());
    CO_TRY_VOID(make_plan(from, to));
    co_await compare();
    if (request_.dry_run) {
      predict_errors();
      announce();
      co_return Result<void>();
    }
    const bool writes = !plan_.directories.empty() || !plan_.files.empty() || removes();
    if (!sides_.upload && writes) transfers_.writable().unlock(sides_.local, top_, to);
    CO_TRY_VOID(co_await copy(sides_, top_, std::move(plan_.directories), std::move(plan_.files)));
    co_await replace_all();
    if (all_is_well())
      co_await remove(plan_.extra);
    else if (removes())
      refuse_removals();
    transfers_.writable().restore();
    co_await run_concurrently(context_.env, kComparedAtOnce, plan_.modes.size(),
                              [&](size_t i) { return set_mode(plan_.modes[i]); });
    tell();
    co_return Result<void>();
  }

 private:
  // Whether removals are safe: the only failures were entries of unsupported types, whose paths are
  // already protected from removal.
  bool all_is_well() const { return transfers_.totals().failed == transfers_.totals().left_out; }
  bool removes() const { return !plan_.extra.empty() || !plan_.conflicting.empty(); }
  std::string_view was_or_would_be() const { return request_.dry_run ? "would be" : "was"; }
  void refuse_removals() {
    const std::string_view what = removed_ == 0 ? "nothing" : "nothing else";
    transfers_.failed({Code::kPrecondition, fmt::format("{} {} removed, because there were errors",
                                                        what, was_or_would_be())});
  }

  Result<void> make_plan(const Tree& from, const Tree& to) {
    plan_ = plan_sync(from, to, request_.rules);
    std::erase_if(plan_.extra, [&](const TreeEntry& entry) { return links_.contains(entry.path); });
    if (removes() && !source_has_files_)
      return fail(Code::kPrecondition,
                  "{} has no files, so the files in {} would be removed. Is a disk not mounted? To "
                  "remove them all, use rm",
                  sides_.from(), sides_.to());
    const std::string_view advice =
        request_.rules.remove ? "it stays, because it is or holds an excluded or reserved file"
                              : "--delete replaces it";
    for (const TreeEntry& entry : plan_.blocked)
      transfers_.failed(
          {Code::kExists, fmt::format("{}: a {} is in the way; {}", entry.path,
                                      entry.directory ? "file or link" : "directory", advice)});
    const size_t removals = count_removals(plan_, to);
    if (removals <= request_.removals_max.value_or(UINT64_MAX)) return {};
    transfers_.failed({Code::kPrecondition,
                       fmt::format("nothing {} removed: {} only in {}, and --max-delete "
                                   "allows {}. --dry-run without --max-delete lists them",
                                   was_or_would_be(), counted(removals, "file is", "files are"),
                                   sides_.to(), request_.removals_max.value_or(0))});
    plan_.extra = plan_.conflicting = plan_.instead = {};
    return {};
  }

  // Walks the source tree, and returns the selected entries.
  Task<Result<Tree>> scan_source() {
    CO_TRY_VOID(co_await check_directory(sides_.upload, true));
    if (sides_.upload) {
      CO_TRY(walked,
             co_await walk_local_tree(context_.env, sides_.local, selection_, transfers_.links()));
      top_ = walked.top;
      source_has_files_ = !std::ranges::all_of(walked.tree, &TreeEntry::directory);
      for (const SpecialEntry& entry : walked.special) spared_.insert(entry.path);
      co_return storable_entries(transfers_, sides_.local, walked, selection_);
    }
    CO_TRY(tree, co_await walk_cluster());
    CO_TRY(top, co_await top_attributes(context_.client, sides_.path));
    top_ = top;
    co_await note_omitted_versions(context_.client, context_.output, sides_.path);
    source_has_files_ = !std::ranges::all_of(tree, &TreeEntry::directory);
    Tree fetched = fetchable_entries(transfers_, tree, selection_);
    for (const TreeEntry& entry : tree)
      if (entry.type != metadata::FileType::kRegular &&
          !std::ranges::binary_search(fetched, entry.path, in_tree_order, &TreeEntry::path))
        spared_.insert(entry.path);
    co_return fetched;
  }

  // A target that does not exist yet is empty.
  Task<Result<Tree>> scan_target() {
    CO_TRY_VOID(co_await check_directory(!sides_.upload, false));
    auto tree = co_await (sides_.upload ? walk_cluster() : walk_local_target());
    if (!tree && tree.error().is(Code::kNotFound)) co_return Tree();
    if (tree) selection_.mark_kept(*tree, spared_);
    co_return std::move(tree);
  }

  Task<Result<Tree>> walk_cluster() {
    return walk_remote_tree(context_.env, context_.client, sides_.path, HiddenParts::kSkipped,
                            selection_);
  }

  // Walks the local target. A link to a directory is listed as a file, so that nothing is written
  // through it. Excluded pipes and devices are listed so that their directory is not removed.
  Task<Result<Tree>> walk_local_target() {
    CO_TRY(walked,
           co_await walk_local_tree(context_.env, sides_.local, selection_, transfers_.links()));
    for (const SpecialEntry& entry : walked.special) {
      if (entry.links_to_directory) links_.insert(entry.path);
      if (entry.links_to_directory || !selection_.filter().takes(entry.path, false))
        walked.tree.push_back({.path = entry.path, .attributes = {}});
    }
    sort_tree(walked.tree);
    co_return std::move(walked.tree);
  }

  Task<Result<void>> check_directory(bool local, bool is_source) {
    bool is_file = false;
    if (local) {
      is_file = local_file_bytes(sides_.local) && !is_local_directory(sides_.local);
    } else {
      const auto found = co_await context_.client.stat(sides_.path);
      is_file = found && found->attributes.kind == metadata::EntryKind::kFile;
    }
    if (!is_file) co_return Result<void>();
    if (!is_source)
      co_return fail(Code::kExists, "{} is a file, but a directory is needed there", sides_.to());
    co_return fail(Code::kInvalid,
                   "{} is a file, and sync is for directories; for a single file: dogfs {} {} {}",
                   sides_.from(), sides_.upload ? "put" : "get", as_shell_word(sides_.from()),
                   as_shell_word(sides_.to()));
  }

  // Compares the contents of equally long files, and adds differing files to the copy list.
  Task<> compare() {
    co_await run_concurrently(context_.env, kComparedAtOnce, plan_.compared.size(),
                              [&](size_t i) { return compare_entry(plan_.compared[i]); });
  }

  Task<> compare_entry(TreeEntry entry) {
    const auto same = co_await is_same(entry);
    if (!same) co_return transfers_.failed(same.error());
    if (*same)
      ++plan_.same;
    else
      plan_.files.push_back(std::move(entry));
  }

  Task<Result<bool>> is_same(TreeEntry entry) {
    CO_TRY(source, LocalSource::open(context_.env, local_path_below(sides_.local, entry.path)));
    source->limit(transfers_.throttle());
    ComparingSink comparison(*source);
    const std::string path = path_below(sides_.path, entry.path);
    const auto got = co_await context_.client.get(path, comparison, {});
    if (!got && !comparison.differs()) co_return fail(got.error().in(path));
    co_return !comparison.differs();
  }

  // Copies a directory and its tree from one side to the other.
  Task<Result<void>> copy(SyncEndpoints sides, PreservedAttributes top, Tree directories,
                          Tree files) {
    auto copies = copies_of(files, sides.local, sides.path);
    if (sides.upload) {
      CO_TRY(is_new,
             co_await make_remote_directories(transfers_, sides.path, top, std::move(directories)));
      co_await transfers_.put(std::move(copies),
                              is_new ? PreviousFile::kNothing : PreviousFile::kKept, {});
      co_return Result<void>();
    }
    CO_TRY(made,
           co_await make_local_directories(transfers_, sides.local, top, std::move(directories)));
    co_await transfers_.get(std::move(copies));
    co_return co_await finish_local_directories(context_.env, sides.local, std::move(made));
  }

  Task<> replace_all() {
    auto next = plan_.instead.begin();
    for (const TreeEntry& old : plan_.conflicting) {
      if (!all_is_well()) co_return;
      Tree tree;
      for (; next != plan_.instead.end(); ++next) {
        if (next->path != old.path && !is_below(next->path, old.path)) break;
        tree.push_back(*next);
        tree.back().path.erase(0, old.path.size() + 1);
      }
      const auto replaced = co_await replace(old, std::move(tree));
      if (!replaced) transfers_.failed(replaced.error());
    }
  }

  // The conflicting entry stays until its replacement has been fully copied beside it. The first
  // entry of `tree` is the replacement itself, with the path "".
  Task<Result<void>> replace(TreeEntry old, Tree tree) {
    const fs::path name = old.path;
    Result<std::string> begin = procedures::partial_file_prefix(name.filename().string());
    if (sides_.upload)
      begin = co_await procedures::remote_part_begin(context_.client,
                                                     path_below(sides_.path, old.path));
    CO_TRY_VOID(begin);
    const std::string beside =
        name.parent_path() / (*begin + "sync").append(procedures::kPartSuffix);
    SyncEndpoints sides = sides_;
    sides.local = local_path_below(sides_.local, sides_.upload ? old.path : beside);
    sides.path = path_below(sides_.path, sides_.upload ? beside : old.path);
    const TreeEntry left{.path = beside, .directory = true, .attributes = {}};
    CO_TRY_VOID(co_await remove_one(left, true));  // remove any leftover of an interrupted sync
    Result<void> copied;
    if (tree[0].directory) {
      const PreservedAttributes top = tree[0].attributes;
      tree.erase(tree.begin());
      copied = co_await copy(sides, top, directories_of(tree), tree);
    } else if (sides.upload) {
      co_await transfers_.put(copies_of(tree, sides.local, sides.path), PreviousFile::kNothing, {});
    } else {
      co_await transfers_.get(copies_of(tree, sides.local, sides.path));
    }
    if (copied && all_is_well()) co_return co_await take_place(old, beside);
    (void)co_await remove_one(left, true);
    co_return copied;
  }

  Task<Result<void>> take_place(TreeEntry old, std::string beside) {
    if (sides_.upload) {
      const std::string path = path_below(sides_.path, old.path);
      CO_TRY_VOID(co_await remove_one(old, false));
      CO_TRY_VOID(co_await context_.client.rename(path_below(sides_.path, beside), path));
    } else {
      CO_TRY_VOID(co_await replace_local(context_.env, local_path_below(sides_.local, beside),
                                         local_path_below(sides_.local, old.path)));
    }
    count_removed(old);
    context_.output.object({{"moved", beside}, {"to", old.path}});
    if (request_.tree.verbose)
      context_.output.line(
          printable(fmt::format("moved {} to {}", in_target(beside), in_target(old.path))));
    co_return Result<void>();
  }

  Task<> remove(Tree entries) {
    for (const TreeEntry& entry : entries) {
      const auto removed = co_await remove_one(entry, false);
      if (removed)
        count_removed(entry);
      else
        transfers_.failed(removed.error());
    }
  }

  std::string in_target(const std::string& path) const {
    return sides_.upload ? path_below(sides_.path, path) : local_path_below(sides_.local, path);
  }

  void count_removed(const TreeEntry& entry) {
    ++removed_;
    context_.output.object({{"removed", entry.path}});
    if (request_.tree.verbose)
      context_.output.line(fmt::format("removed {}{}", printable(in_target(entry.path)),
                                       entry.directory ? "/" : ""));
  }

  // Removes the entry with its subtree. `forever` bypasses the trash.
  Task<Result<void>> remove_one(TreeEntry entry, bool forever) {
    if (!sides_.upload)
      co_return co_await remove_local(context_.env, local_path_below(sides_.local, entry.path));
    auto removed = co_await context_.client.remove(path_below(sides_.path, entry.path),
                                                   entry.directory, forever);
    if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
    co_return Result<void>();
  }

  Task<> set_mode(TreeEntry entry) {
    const auto mode = static_cast<uint16_t>(entry.attributes.mode.value_or(0) & 0777);
    Result<void> done;
    if (sides_.upload) {
      metadata::SetAttributes changes{.path = path_below(sides_.path, entry.path)};
      changes.mode = mode;
      const auto set = co_await context_.client.set_attributes(std::move(changes));
      if (!set && set.error().is(Code::kUnsupported)) co_return;
      if (!set) done = fail(set.error().in(entry.path));
    } else {
      const std::string local = local_path_below(sides_.local, entry.path);
      if (std::error_code error; fs::is_symlink(local, error)) co_return;  // chmod would follow it
      done = set_local_mode(local, mode);
    }
    if (!done) co_return transfers_.failed(done.error());
    ++modes_;
    context_.output.object({{"mode", fmt::format("{:04o}", mode)}, {"of", entry.path}});
    if (request_.tree.verbose)
      context_.output.line("changed the mode of " + printable(in_target(entry.path)));
  }

  // Reports the local errors that the real run would meet, and takes those entries off the plan.
  void predict_errors() {
    for (Tree* entries : {&plan_.directories, &plan_.files, &plan_.instead})
      std::erase_if(*entries, [&](const TreeEntry& entry) {
        return fails(check_copy(entry, entries == &plan_.instead));
      });
  }

  bool fails(const Result<void>& outcome) {
    if (!outcome) transfers_.failed(outcome.error());
    return !outcome;
  }

  Result<void> check_copy(const TreeEntry& entry, bool replaces) const {
    const std::string local = local_path_below(sides_.local, entry.path);
    if (sides_.upload) {
      if (!entry.directory && entry.target.empty())
        TRY_VOID(LocalSource::open(context_.env, local));
      return {};
    }
    std::error_code error;
    const fs::file_status there = fs::symlink_status(local, error);
    if (!replaces && entry.directory && fs::exists(there)) return fail_errno(EEXIST, local);
    if (!replaces && !fs::is_symlink(there)) TRY_VOID(check_not_special(local));
    return check_writable_place(sides_.local, top_, entry.path);
  }

  void announce() {
    const auto say = [&](const char* act, const Tree& entries) {
      for (const TreeEntry& entry : entries) {
        context_.output.line(
            fmt::format("{} {}{}", act, printable(entry.path), entry.directory ? "/" : ""));
        context_.output.object({{act, entry.path}, {"bytes", entry.bytes}});
      }
    };
    say("make", plan_.directories);
    say("copy", plan_.files);
    say("change the mode of", plan_.modes);
    if (!all_is_well() && removes()) return refuse_removals();
    say("remove", plan_.conflicting);
    for (const TreeEntry& entry : plan_.instead) say(entry.directory ? "make" : "copy", {entry});
    if (!sides_.upload)
      std::erase_if(plan_.extra, [&](const TreeEntry& entry) {
        return fails(check_writable_place(sides_.local, top_, entry.path));
      });
    say("remove", plan_.extra);
  }

  void tell() {
    transfers_.tell("copied");
    context_.output.object({{"same", plan_.same}, {"removals", removed_}, {"modes", modes_}});
    std::string text = fmt::format("{} removed, {} were the same", removed_, plan_.same);
    if (modes_ > 0) text += fmt::format(", {} got another mode", modes_);
    context_.output.line(text);
  }

  const Context context_;
  const SyncRequest request_;
  const SyncEndpoints sides_;
  const Selection selection_;
  Transfers transfers_;
  // Guards against an unmounted source disk, so excluded files count too.
  bool source_has_files_ = false;
  std::set<std::string> spared_;  // skipped source paths, which must not be removed from the target
  PreservedAttributes top_;       // the attributes of the source directory itself
  std::set<std::string> links_;   // symbolic links to directories in the target tree
  SyncPlan plan_;
  uint64_t removed_ = 0;
  uint64_t modes_ = 0;  // the number of modes that were set
};

Task<Result<void>> sync(Context context, SyncRequest request) {
  CO_TRY(sides, sync_endpoints_of(request));
  const std::vector<std::string> typed{request.from, request.to};
  CO_TRY(filter, parse_filter(request.tree, typed));
  CO_TRY(rate, parse_rate(request.tree.rate));
  const TransferOptions options{
      .verbose = request.tree.verbose, .bytes_per_second = rate, .links = request.tree.links};
  Sync job(context, std::move(request), std::move(sides), std::move(filter), options);
  co_return co_await job.run();
}

}  // namespace

void add_sync_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<SyncRequest>();
  CLI::App& command = *app.add_subcommand("sync", "Mirror a directory to or from the cluster");
  output.add_json_option(command);
  add_cluster_option(command, request->cluster);
  command.add_option("FROM", request->from, "A local directory, or dogfs:/PATH")->required();
  command.add_option("TO", request->to, "Gets the files whose size or time differs")->required();
  command.add_flag("--checksum", request->rules.compare_bytes, "Compare the bytes, not the times");
  command.add_flag("--delete", request->rules.remove, "Remove files that are only in TO");
  command
      .add_option("--max-delete", request->removals_max, "Remove nothing if more files would go")
      ->check([](const std::string& count) { return count.empty() ? "needs a number" : ""; });
  command.add_flag("-n,--dry-run", request->dry_run, "Only list the changes");
  add_tree_options(command, request->tree);
  add_bwlimit_option(command, request->tree);
  add_links_option(command, request->tree);
  command.callback([&output, request] {
    run_command(output, request->cluster, [&](Env& env, nodes::Client& client) {
      return sync({env, client, output}, *request);
    });
  });
}

}  // namespace dogfs::tool
