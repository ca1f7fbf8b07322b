#include "tools/dogfs/files/sync_command.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/local_paths.h"
#include "tools/dogfs/transfer/local_tree.h"
#include "tools/dogfs/transfer/part_name.h"
#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/remote_tree.h"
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
  bool dry_run = false;
};

struct Sides {
  std::string local;
  std::string path;  // of the cluster
  bool upload = false;
  const std::string& from() const { return upload ? local : path; }
  const std::string& to() const { return upload ? path : local; }
};

Result<Sides> sides_of(const SyncRequest& request) {
  const bool from_cluster = request.from.starts_with(kClusterPrefix);
  const bool to_cluster = request.to.starts_with(kClusterPrefix);
  if (from_cluster && to_cluster)
    return fail(Code::kInvalid,
                "both are in the cluster; to copy a directory there: dogfs cp -r FROM TO");
  if (!from_cluster && !to_cluster)
    return fail(Code::kInvalid,
                "which of the two is in the cluster? Its path begins with dogfs:, as in: "
                "dogfs sync photos dogfs:/photos");
  TRY(path, remote_path(from_cluster ? request.from : request.to));
  const std::string& local = from_cluster ? request.to : request.from;
  TRY_VOID(check_local_path(local));
  return Sides{.local = local, .path = path, .upload = to_cluster};
}

// Reads a local file beside the bytes that come; refuses the first that differ, which ends the get.
class Comparison final : public nodes::ByteSink {
 public:
  explicit Comparison(LocalSource& local) : local_(local) {}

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
  Sync(Context context, SyncRequest request, Sides sides)
      : context_(context),
        request_(std::move(request)),
        sides_(std::move(sides)),
        transfers_({context.env, context.client, context.output}) {}

  Task<Result<void>> run() {
    CO_TRY(from, co_await look(sides_.upload, true));
    CO_TRY(to, co_await look(!sides_.upload, false));
    plan_ = plan_sync(from, to, request_.rules);
    std::erase_if(plan_.extra, [&](const TreeEntry& entry) { return links_.contains(entry.path); });
    if (removes() && std::ranges::all_of(from, &TreeEntry::directory))
      co_return fail(Code::kPrecondition,
                     "there is no file in {}, and what is in {} would be removed. Is something not "
                     "mounted? If that is what you want, remove it yourself",
                     sides_.from(), sides_.to());
    for (const TreeEntry& entry : plan_.blocked)
      transfers_.failed(
          {Code::kExists, fmt::format("{}: a {} is in the way; --delete replaces it", entry.path,
                                      entry.directory ? "file or link" : "directory")});
    co_await compare();
    if (request_.dry_run) {
      announce();
      co_return Result<void>();
    }
    if (!sides_.upload) make_writable(to);
    CO_TRY_VOID(co_await copy(sides_, top_, std::move(plan_.directories), std::move(plan_.files)));
    co_await replace_all();
    if (all_is_well())
      co_await remove(plan_.extra);
    else if (removes())
      refuse_removals();
    transfers_.writable().restore();
    co_await perform_all(context_.env, kComparedAtOnce, plan_.modes.size(),
                         [&](size_t i) { return set_mode(plan_.modes[i]); });
    tell();
    co_return Result<void>();
  }

 private:
  bool all_is_well() const { return transfers_.totals().failed == 0; }
  bool removes() const { return !plan_.extra.empty() || !plan_.in_the_way.empty(); }
  void refuse_removals() {
    const std::string_view what = removed_ == 0 ? "nothing" : "nothing else";
    transfers_.failed(
        {Code::kPrecondition, fmt::format("{} {} removed, for there were errors", what,
                                          request_.dry_run ? "would be" : "was")});
  }

  // The top directory's mode is not carried: if its original is writable, the user has protected
  // it.
  void make_writable(const Tree& local) {
    if (plan_.directories.empty() && plan_.files.empty() && !removes()) return;
    if (is_read_only(top_)) transfers_.writable().add(sides_.local);
    for (const TreeEntry& entry : local)
      if (entry.directory && is_read_only(entry.attributes))
        transfers_.writable().add(below_local(sides_.local, entry.path));
  }

  // One side as it is. What is not there yet, and is to be made, is empty.
  Task<Result<Tree>> look(bool local, bool is_source) {
    CO_TRY_VOID(co_await check_directory(local, is_source));
    if (local) co_return co_await look_here(is_source);
    auto tree = co_await walk_remote_tree(context_.env, context_.client, sides_.path);
    if (!tree && tree.error().is(Code::kNotFound) && !is_source) co_return Tree();
    if (!tree || !is_source) co_return std::move(tree);
    CO_TRY(top, co_await top_attributes(context_.client, sides_.path));
    top_ = top;
    co_return std::move(tree);
  }

  Task<Result<Tree>> look_here(bool is_source) {
    auto walked = co_await walk_local_tree(context_.env, sides_.local);
    if (!walked && walked.error().is(Code::kNotFound) && !is_source) co_return Tree();
    if (!walked) co_return fail(std::move(walked).error());
    if (is_source) {
      top_ = walked->top;
      for (const Error& problem : walked->problems) transfers_.failed(problem);
      co_return std::move(walked->tree);
    }
    // Nothing is written through a link: it is in the way of a directory, as a file is.
    for (TreeEntry& link : walked->links) {
      links_.insert(link.path);
      walked->tree.push_back(std::move(link));
    }
    sort_tree(walked->tree);
    co_return std::move(walked->tree);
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
      co_return fail(Code::kExists, "{} is a file, where a directory is to come", sides_.to());
    co_return fail(Code::kInvalid,
                   "{} is a file, and sync is for directories; for a single file: dogfs {} {} {}",
                   sides_.from(), sides_.upload ? "put" : "get", sides_.from(), sides_.to());
  }

  // Those whose bytes differ are to be copied.
  Task<> compare() {
    co_await perform_all(context_.env, kComparedAtOnce, plan_.compared.size(),
                         [&](size_t i) { return compare_one(plan_.compared[i]); });
  }

  Task<> compare_one(TreeEntry entry) {
    const auto same = co_await is_same(entry);
    if (!same) co_return transfers_.failed(same.error());
    if (*same)
      ++plan_.same;
    else
      plan_.files.push_back(std::move(entry));
  }

  Task<Result<bool>> is_same(TreeEntry entry) {
    CO_TRY(source, LocalSource::open(context_.env, below_local(sides_.local, entry.path)));
    Comparison comparison(*source);
    const std::string path = path_below(sides_.path, entry.path);
    const auto got = co_await context_.client.get(path, comparison, {});
    if (!got && !comparison.differs()) co_return fail(got.error().in(path));
    co_return !comparison.differs();
  }

  // What is below one directory of each side, and the directory itself.
  Task<Result<void>> copy(Sides sides, CarriedAttributes top, Tree directories, Tree files) {
    auto copies = copies_of(files, sides.local, sides.path);
    if (sides.upload) {
      CO_TRY(is_new,
             co_await make_remote_directories(transfers_, sides.path, top, std::move(directories)));
      co_await transfers_.put(std::move(copies), is_new ? Before::kNothing : Before::kKept, {});
      co_return Result<void>();
    }
    CO_TRY(made,
           co_await make_local_directories(transfers_, sides.local, top, std::move(directories)));
    co_await transfers_.get(std::move(copies));
    co_return co_await finish_local_directories(context_.env, sides.local, std::move(made));
  }

  Task<> replace_all() {
    auto next = plan_.instead.begin();
    for (const TreeEntry& old : plan_.in_the_way) {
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

  // What is in the way stays until all that is to take its place has come, beside it. The first of
  // the tree is that itself; its path is "".
  Task<Result<void>> replace(TreeEntry old, Tree tree) {
    const fs::path name = old.path;
    const std::string beside =
        name.parent_path() / (part_begin(name.filename().string()) + "sync").append(kPartSuffix);
    Sides sides = sides_;
    sides.local = below_local(sides_.local, sides_.upload ? old.path : beside);
    sides.path = path_below(sides_.path, sides_.upload ? beside : old.path);
    const TreeEntry left{.path = beside, .directory = true, .attributes = {}};
    CO_TRY_VOID(co_await remove_one(left, true));  // by one that was cut off
    Result<void> copied;
    if (tree[0].directory) {
      const CarriedAttributes top = tree[0].attributes;
      tree.erase(tree.begin());
      copied = co_await copy(sides, top, directories_of(tree), tree);
    } else if (sides.upload) {
      co_await transfers_.put(copies_of(tree, sides.local, sides.path), Before::kNothing, {});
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
      CO_TRY_VOID(co_await replace_local(context_.env, below_local(sides_.local, beside),
                                         below_local(sides_.local, old.path)));
    }
    ++removed_;
    context_.output.object({{"removed", old.path}});
    context_.output.object({{"moved", beside}, {"to", old.path}});
    co_return Result<void>();
  }

  Task<> remove(Tree entries) {
    for (const TreeEntry& entry : entries) {
      const auto removed = co_await remove_one(entry, false);
      if (!removed) transfers_.failed(removed.error());
      if (!removed) continue;
      ++removed_;
      context_.output.object({{"removed", entry.path}});
    }
  }

  // With all that is in it; `forever`: it is not for the trash.
  Task<Result<void>> remove_one(TreeEntry entry, bool forever) {
    if (!sides_.upload)
      co_return co_await remove_local(context_.env, below_local(sides_.local, entry.path));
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
      const std::string local = below_local(sides_.local, entry.path);
      if (std::error_code error; fs::is_symlink(local, error))
        co_return;  // the mode is another file's
      done = set_local_mode(local, mode);
    }
    if (!done) co_return transfers_.failed(done.error());
    ++modes_;
    context_.output.object({{"mode", fmt::format("{:04o}", mode)}, {"of", entry.path}});
  }

  void announce() {
    const auto say = [&](const char* act, const Tree& entries) {
      for (const TreeEntry& entry : entries) {
        context_.output.line(fmt::format("{} {}{}", act, entry.path, entry.directory ? "/" : ""));
        context_.output.object({{act, entry.path}, {"bytes", entry.bytes}});
      }
    };
    say("make", plan_.directories);
    say("copy", plan_.files);
    say("change the mode of", plan_.modes);
    if (!all_is_well() && removes()) return refuse_removals();
    say("remove", plan_.in_the_way);
    for (const TreeEntry& entry : plan_.instead) say(entry.directory ? "make" : "copy", {entry});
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
  const Sides sides_;
  Transfers transfers_;
  CarriedAttributes top_;        // of the directory that is copied
  std::set<std::string> links_;  // to directories, where it is copied to
  SyncPlan plan_;
  uint64_t removed_ = 0;
  uint64_t modes_ = 0;  // that were set
};

Task<Result<void>> sync(Context context, SyncRequest request) {
  CO_TRY(sides, sides_of(request));
  Sync job(context, std::move(request), std::move(sides));
  co_return co_await job.run();
}

}  // namespace

void add_sync_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<SyncRequest>();
  CLI::App& command = *app.add_subcommand(
      "sync", "Make a directory like another one, of which one is here and one in the cluster");
  output.add_json_option(command);
  add_cluster_option(command, request->cluster);
  command.add_option("FROM", request->from, "A directory; dogfs:/PATH is one of the cluster")
      ->required();
  command
      .add_option("TO", request->to, "Likewise; it gets what differs by size or modification time")
      ->required();
  command.add_flag("--checksum", request->rules.compare_bytes, "Compare the bytes, not the times");
  command.add_flag("--delete", request->rules.remove, "Remove what is only in TO");
  command.add_flag("-n,--dry-run", request->dry_run, "Say what would be done, and do nothing");
  command.callback([&output, request] {
    run_command(output, request->cluster, [&](Env& env, nodes::Client& client) {
      return sync({env, client, output}, *request);
    });
  });
}

}  // namespace dogfs::tool
