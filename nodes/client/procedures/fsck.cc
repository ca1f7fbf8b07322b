#include "nodes/client/procedures/fsck.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/env/env.h"
#include "core/env/run_concurrently.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/encryption/stored_files.h"
#include "nodes/client/procedures/deep_directories.h"
#include "nodes/client/procedures/directories.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/snapshots/snapshot_parts.h"

namespace dogfs::procedures {
namespace {

using nodes::BlockShards;
using nodes::GroupAdmin;

constexpr size_t kCheckedAtOnce = 32;
constexpr Duration kReportsLimit = std::chrono::minutes(10);
constexpr Duration kLookForReports = 200ms;
constexpr Duration kAskAgain = 10s;

// A directory whose path exceeds the limits.
struct DeepDirectory {
  std::string path;
  InodeId id;
};

class Fsck {
 public:
  Fsck(Env& env, nodes::Client& client, GroupAdmin& admin, FsckRequest request)
      : env_(env), client_(client), admin_(admin), request_(std::move(request)) {}

  Task<Result<FsckReport>> run() {
    known_.verify = request_.deep;
    if (!request_.names_only) CO_TRY_VOID(co_await compare_servers());
    for (const std::string& path : request_.paths) CO_TRY_VOID(co_await check_below(path));
    for (const std::string& path : request_.paths) CO_TRY_VOID(co_await check_snapshots(path));
    co_return std::move(report_);
  }

 private:
  // Has each chunk server report its shards, which the leader compares with the metadata.
  Task<Result<void>> compare_servers() {
    CO_TRY(status, co_await client_.cluster_status());
    std::vector<std::string> servers;
    for (const auto& [id, node] : status.map.nodes()) {
      if (node.kind != placement::NodeKind::kChunk || node.state == placement::NodeState::kGone)
        continue;
      const bool there = node.state == placement::NodeState::kLive ||
                         node.state == placement::NodeState::kDraining;
      if (there)
        servers.push_back(node.name);
      else
        report_.unresponsive_servers.push_back(node.name);
    }
    if (servers.empty()) co_return Result<void>();
    CO_TRY(before, co_await admin_.change_servers(servers, GroupAdmin::ServersAction::kReport));
    const Instant end = env_.now() + kReportsLimit;
    for (Instant asked = env_.now();;) {
      CO_TRY(now, co_await admin_.change_servers(servers, GroupAdmin::ServersAction::kTell));
      if (all_reported(before, now)) {
        add_reports(now);
        co_return Result<void>();
      }
      if (env_.now() >= end)
        co_return fail(Code::kUnavailable,
                       "some chunk servers have not told what they have within {} minutes",
                       to_ms(kReportsLimit) / 60'000);
      co_await env_.sleep(kLookForReports);
      // Repeat the request now and then, because a newly elected leader does not know of it.
      if (env_.now() - asked < kAskAgain) continue;
      asked = env_.now();
      CO_TRY_VOID(co_await admin_.change_servers(servers, GroupAdmin::ServersAction::kReport));
    }
  }

  // Whether each responsive server has reported since `before`. A new leader restarts the counts of
  // reports at 0, so the counts in `before` are lowered to match.
  static bool all_reported(nodes::ServersView& before, const nodes::ServersView& now) {
    bool all = true;
    for (size_t i = 0; i < std::min(before.servers.size(), now.servers.size()); ++i) {
      uint64_t& known = before.servers[i].reports;
      known = std::min(known, now.servers[i].reports);
      all = all && (now.servers[i].reports > known || now.servers[i].silent);
    }
    return all;
  }

  void add_reports(const nodes::ServersView& view) {
    for (const auto& server : view.servers) {
      if (server.silent) {
        report_.unresponsive_servers.push_back(server.name);
        continue;
      }
      report_.missing += server.missing;
      report_.unknown += server.unknown;
      if (server.missing + server.unknown == 0) continue;
      request_.on_server({server.name, server.missing, server.unknown});
    }
  }

  Task<Result<void>> check_snapshots(std::string path) {
    CO_TRY(parts, co_await nodes::snapshot_parts(client_, std::move(path)));
    if (!parts.empty() && !request_.deep && !request_.names_only && report_.is_whole()) {
      CO_TRY(status, co_await client_.cluster_status());
      CO_TRY(group, co_await admin_.view());
      if (status.counters.blocks_below_full_width == 0 && group.repair.surveyed &&
          group.repair.blocks + group.repair.unreadable + group.repair.lost == 0)
        parts.clear();
    }
    for (const nodes::SnapshotPart& part : parts) {
      snapshot_ = part.snapshot;
      view_ = client_.at_snapshot(snapshot_.number);
      auto checked = co_await check_below(part.top);
      if (!checked && !checked.error().is(Code::kNotFound) &&
          !checked.error().is(ErrorReason::kNotDirectory))
        co_return checked;
    }
    co_return Result<void>();
  }

  nodes::Client& reader() const { return view_ ? *view_ : client_; }

  Task<Result<void>> check_below(std::string path) {
    CO_TRY(found, co_await reader().attributes(path));
    std::vector<NoncurrentVersion> files;
    std::vector<DeepDirectory> deep;
    policies_ = {{path == "/" ? "" : path, found.policy}};
    if (found.kind == metadata::EntryKind::kFile) {
      files.push_back({.path = path});
      if (const auto above = co_await nodes::directory_above(reader(), path))
        policies_[path.substr(0, path.rfind('/'))] = above->policy;
    } else {
      const auto add = [&](const std::string& below, const metadata::Attributes& entry) {
        std::string full = path_below(path, below);
        const bool is_directory = entry.kind == metadata::EntryKind::kDirectory;
        if (entry.blocks > 0 || is_directory) policies_[full] = entry.policy;
        if (is_directory && !exceeds_path_limits(full)) return true;
        if (is_directory)
          deep.push_back({std::move(full), entry.id});
        else
          files.push_back({.path = std::move(full), .file = {entry.home, entry.id}});
        return false;
      };
      CO_TRY_VOID(co_await walk_tree(env_, reader(), path, add));
      std::ranges::sort(files, {}, &NoncurrentVersion::path);
    }
    CO_TRY_VOID(co_await check_files(std::move(files)));
    while (!deep.empty()) CO_TRY_VOID(co_await check_deep_directory(deep));
    co_return co_await for_each_noncurrent_version(
        reader(), path, found.kind == metadata::EntryKind::kDirectory,
        [this](auto versions) { return check_files(std::move(versions)); });
  }

  // Takes the last directory from `waiting`, and adds its subdirectories.
  Task<Result<void>> check_deep_directory(std::vector<DeepDirectory>& waiting) {
    const DeepDirectory directory = std::move(waiting.back());
    waiting.pop_back();
    for (nodes::DirectoryPages pages(reader(), listing_by_id(directory.id)); !pages.at_end();) {
      const auto page = co_await pages.next();
      if (!page && page.error().is(Code::kNotFound)) break;
      if (!page) co_return fail(page.error().in(directory.path));
      std::vector<NoncurrentVersion> files;
      for (const metadata::ListEntry& listed : *page)
        for (const metadata::ImageFound& entry : listed.image) {
          std::string path = path_below(directory.path, entry.name);
          if (entry.image.layout.policy) policies_[path] = *entry.image.layout.policy;
          if (entry.image.is_directory)
            waiting.push_back({std::move(path), entry.file.file});
          else
            files.push_back({.path = std::move(path), .file = entry.file});
        }
      CO_TRY_VOID(co_await check_files(std::move(files)));
    }
    co_return Result<void>();
  }

  Task<Result<void>> check_files(std::vector<NoncurrentVersion> files) {
    co_await run_concurrently(env_, kCheckedAtOnce, files.size(),
                              [&](size_t i) { return check(files[i]); });
    co_return std::exchange(failed_, {});
  }

  // Checks one version, or the current file if `file.id` is empty. Skips a file removed meanwhile.
  Task<> check(NoncurrentVersion file) {
    if (!failed_) co_return;
    const bool by_path = file.id.empty() && !exceeds_path_limits(file.path);
    auto asked = by_path ? reader().shards(file.path, known_) : reader().shards(file.file, known_);
    const auto found = co_await std::move(asked);
    if (!found && !found.error().is(Code::kNotFound)) failed_ = fail(found.error().in(file.path));
    if (!found) co_return;
    if (!view_) {
      ++report_.files;
      check_policy(file, *found);
    }
    std::set<BlockId> split;  // a file that was written in place has many pieces of such a block
    for (const BlockShards& block : found->blocks) {
      const metadata::LocatedBlock& part = block.block;
      if (part.length >= part.block_length || split.insert(part.block).second)
        check_block_shards(file, block);
    }
  }

  std::optional<placement::Policy> policy_at(const std::string& path) const {
    const auto found = policies_.find(path);
    return found == policies_.end() ? std::nullopt : std::optional(found->second);
  }

  void check_policy(const NoncurrentVersion& file, const nodes::FileShards& shards) {
    if (file.path.starts_with("/.trash/")) return;
    nodes::StoredPolicy policy;
    // Use the nearest known ancestor's policy: a noncurrent version's directories may be hidden.
    for (std::string above = file.path; !policy.demanded && above.contains('/');) {
      above.resize(above.rfind('/'));
      policy.demanded = policy_at(above);
    }
    const auto of_file = file.id.empty() ? policy_at(file.path) : std::nullopt;
    for (const BlockShards& block : shards.blocks) policy.add(block.block, of_file);
    if (!policy.is_weak()) return;
    ++report_.weak_files;
    request_.on_weak(file, policy);
  }

  void check_block_shards(const NoncurrentVersion& file, const BlockShards& block) {
    if (!view_) ++report_.blocks;
    const size_t there = block.count(nodes::ShardPlace::State::kThere);
    const size_t silent = block.count(nodes::ShardPlace::State::kSilent);
    if (there == block.shards.size()) return;
    const bool readable = there >= block.needed();
    const bool lost = there + silent < block.needed();
    // Report a degraded but readable block once, not again for each snapshot that has it.
    if (!named_.insert(block.block.block).second && view_ && readable) return;
    std::string name =
        file.id.empty() ? file.path : fmt::format("{} (version {})", file.path, file.id);
    if (view_) name += fmt::format(" (snapshot {} of {})", snapshot_.name, snapshot_.path);
    (lost ? report_.lost : readable ? report_.degraded : report_.unreadable).insert(name);
    request_.on_block({file, name, block, readable, lost, snapshot_.name});
  }

  Env& env_;
  nodes::Client& client_;
  GroupAdmin& admin_;
  const FsckRequest request_;
  nodes::KnownShards known_;
  metadata::TreeSnapshot snapshot_;      // the snapshot that is being checked
  std::unique_ptr<nodes::Client> view_;  // reads snapshot_; null while live files are checked
  std::set<BlockId> named_;
  std::map<std::string, placement::Policy> policies_;  // by path; the root is ""
  Result<void> failed_;
  FsckReport report_;
};

}  // namespace

Task<Result<FsckReport>> fsck(Env& env, nodes::Client& client, GroupAdmin& admin,
                              FsckRequest request) {
  Fsck check(env, client, admin, std::move(request));
  co_return co_await check.run();
}

}  // namespace dogfs::procedures
