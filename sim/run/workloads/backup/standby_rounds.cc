#include "sim/run/workloads/backup/standby_rounds.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"
#include "sim/run/workloads/backup/source_tree.h"

namespace dogfs::sim {
namespace {

constexpr int kSourceChangesPerRound = 8;

class StandbyRounds final : public BackupRounds {
 public:
  StandbyRounds(BackupSite& site, std::string top, bool versioned)
      : site_(site), top_(std::move(top)), versioned_(versioned) {}

  Task<Result<void>> play(bool in_doubt) override {
    CO_TRY_VOID(co_await change());
    CO_TRY(before, co_await describe_tree(client_, top_));
    const uint64_t previous = site_.newest();
    co_await run_interrupted_commands();
    co_await site_.check_store();
    if (site_.newest() <= previous) CO_TRY_VOID(co_await site_.back_up(top_));
    if (in_doubt) {
      CO_TRY(after, co_await describe_tree(client_, top_));
      if (after != before) co_return Result<void>();
    }
    describe_backups_after(previous, before);
    const auto back =
        static_cast<ptrdiff_t>(random_.chance(1, 4) ? random_.below(described_.size()) : 0);
    co_return co_await restore_as_mirror(std::next(described_.rbegin(), back)->first);
  }

  Task<Result<void>> restore_elsewhere(uint64_t number, std::string to) override {
    CO_TRY_VOID(co_await site_.restore(number, {.to = to, .mirror = true}));
    if (described_.contains(number)) CO_TRY_VOID(co_await compare(number, described_[number], to));
    co_return Result<void>();
  }

  Task<Result<void>> finish() override {
    CO_TRY_VOID(co_await change());
    CO_TRY(tree, co_await describe_tree(client_, top_));
    const uint64_t previous = site_.newest();
    CO_TRY_VOID(co_await site_.back_up(top_));
    CO_TRY(again, co_await site_.back_up(top_));
    if (again.data_sent > 0)
      violations_.add(Oracle::kBackup, "a backup of the unchanged {} has sent data", top_);
    co_await site_.check_store();
    describe_backups_after(previous, tree);
    if (site_.acknowledged().empty()) co_return fail(Code::kNotFound, "every backup is gone");
    CO_TRY_VOID(co_await restore_as_mirror(site_.acknowledged().begin()->first));
    CO_TRY_VOID(co_await restore_as_mirror(site_.newest()));
    CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client_));
    // Restores should leave one snapshot of the standby, but a timed-out request may add a second.
    if (const auto count = std::ranges::count(snapshots, standby_, &metadata::TreeSnapshot::path);
        count > 2)
      violations_.add(Oracle::kBackup, "mirrors have left {} snapshots of {}", count, standby_);
    CO_TRY_VOID(co_await clone_from_snapshot(tree));
    CO_TRY_VOID(co_await fail_back(std::move(tree)));
    co_return co_await (versioned_ ? mirror_over_legal_hold(again.manifest.number)
                                   : mirror_deep_tree());
  }

 private:
  Task<Result<void>> set_xattr(std::string path, std::string name, std::string value) {
    const metadata::LabelChange label{metadata::LabelKind::kXattr, std::move(name),
                                      std::move(value)};
    CO_TRY_VOID(co_await client_.set_attributes({.path = path, .labels = {label}}));
    co_return Result<void>();
  }

  Task<Result<void>> change() {
    if (site_.newest() == 0) {
      CO_TRY_VOID(co_await client_.put_parts().session.execute(metadata::EnableMounts{}));
      CO_TRY_VOID(co_await client_.make_directory(top_, true, {}));
    }
    if (versioned_)
      CO_TRY_VOID(co_await set_xattr(top_, std::string(metadata::kVersioningLabel),
                                     random_.chance(1, 5) ? "Suspended" : "Enabled"));
    for (int i = 0; i < kSourceChangesPerRound; ++i) {
      const auto changed = co_await change_source_tree(site_.env, client_, top_);
      if (!changed && kOutageCodes.has(changed.error().code)) co_return changed;
    }
    co_return Result<void>();
  }

  void describe_backups_after(uint64_t previous, const TreeDescription& tree) {
    std::erase_if(described_,
                  [&](const auto& known) { return !site_.acknowledged().contains(known.first); });
    for (const auto& [number, path] : site_.acknowledged())
      if (number > previous) described_[number] = tree;
  }

  // A racing command may lose its lock, its snapshot and its data.
  template <class Value>
  Task<> judge_command(Task<Result<Value>> command, StoreInterruption interruption) {
    const Instant began = site_.errors.now();
    const auto done = co_await std::move(command);
    ExpectedCodes expected;
    if (interruption.is_full) expected.add(Code::kNoSpace);
    if (interruption.at.empty()) expected.add(Code::kUnavailable);  // the command is killed
    if (is_racing_)
      expected.add({Code::kUnavailable, Code::kPrecondition, Code::kCorrupt, Code::kNotFound});
    if (!done) site_.errors.judge("an interrupted backup or prune", began, done.error(), expected);
  }

  Task<> try_backup(StoreInterruption interruption = {}) {
    return judge_command(site_.back_up(top_, 0, {interruption}), interruption);
  }

  Task<> try_prune(StoreInterruption interruption = {}) {
    const auto keep = static_cast<uint32_t>(random_.between(1, 3));
    return judge_command(site_.prune(keep, {interruption}), interruption);
  }

  Task<> run_interrupted_commands() {
    const auto race = [this](bool of_prune) {
      return [this, of_prune] {
        ++site_.tally["backup_races"];
        is_racing_ = true;
        return of_prune ? try_prune() : try_backup();
      };
    };
    is_racing_ = false;
    const bool early = random_.chance(1, 2);
    switch (random_.below(6)) {
      case 0: co_return co_await try_backup({.at = "put packs/", .is_full = true});
      case 1: co_return co_await try_backup({.at = "", .passes = random_.below(10)});
      case 2: co_return co_await try_prune({.at = "", .passes = random_.below(16)});
      case 3:
        co_return co_await try_backup(
            {.at = early ? "put pending/" : "put backups/", .meanwhile = race(true)});
      case 4:
        // A failed backup leaves data that a second backup could reuse while a prune deletes it.
        co_await try_backup({.at = "put pending/", .is_full = true});
        co_return co_await try_prune(
            {.at = early ? "put doomed/" : "remove packs/", .meanwhile = race(false)});
      default:
        is_racing_ = true;
        co_await run_concurrently(site_.env, 3, 3,
                                  [this](size_t i) { return i == 0 ? try_prune() : try_backup(); });
    }
  }

  Task<Result<void>> compare(uint64_t number, TreeDescription wanted, std::string copy) {
    CO_TRY(found, co_await describe_tree(client_, copy));
    for (const auto& [name, text] : found) wanted.try_emplace(name);
    for (const auto& [name, text] : wanted)
      if (found[name] != text)
        violations_.add(Oracle::kBackup, "in backup {}, {} was {:?}; its mirror {} has {:?}",
                        number, name, text, copy, found[name]);
    ++site_.tally["backups_restored"];
    co_return Result<void>();
  }

  // Restores a backup onto the standby. Compares it, unless a late change may have raced it.
  Task<Result<void>> restore_as_mirror(uint64_t number) {
    if (const auto whole = std::exchange(standby_state_, {}))
      for (uint64_t left = random_.below(4); left > 0; --left) {
        CO_TRY(has_failed, co_await mirror_amid_fault(number, *whole));
        if (!has_failed) break;
      }
    CO_TRY_VOID(co_await site_.restore(number, {.to = standby_, .mirror = true}));
    if (described_.contains(number))
      CO_TRY_VOID(co_await compare(number, described_[number], standby_));
    CO_TRY(left, co_await site_.restore(number, {.to = standby_, .mirror = true, .dry_run = true}));
    if (left.files + left.removed > 0)
      violations_.add(Oracle::kBackup,
                      "a second mirror of backup {} of {} would write {} files and remove {}",
                      number, top_, left.files, left.removed);
    if (described_.contains(number)) standby_state_ = described_[number];
    co_return Result<void>();
  }

  // The store refuses a read. After a failed mirror, the standby's files or one of its snapshots
  // must still have the last whole state.
  Task<Result<bool>> mirror_amid_fault(uint64_t number, TreeDescription whole) {
    const ProxyFault fault{ProxyFault::Kind::kDenied, "RANGE packs/data", random_.below(2),
                           UINT64_MAX};
    backup::RestoreOptions options{.to = standby_, .mirror = true};
    options.observer.expects = [&](uint64_t) { site_.proxy.inject(fault); };
    const auto done = co_await site_.restore(number, options);
    if (done) co_return false;
    if (!done.error().is(Code::kDenied)) co_return fail(done.error());
    ++site_.tally["mirrors_failed"];
    CO_TRY(found, co_await describe_tree(client_, standby_));
    CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client_));
    for (const metadata::TreeSnapshot& snapshot : snapshots) {
      if (found == whole || snapshot.path != standby_) continue;
      const auto then = client_.at_snapshot(snapshot.number);
      CO_TRY(saved, co_await describe_tree(*then, standby_));
      found = std::move(saved);
    }
    if (found != whole)
      violations_.add(Oracle::kBackup, "after a failed mirror, {} has no whole state left",
                      standby_);
    co_return true;
  }

  // A snapshot brings back all that a backup does, versions included.
  Task<Result<void>> clone_from_snapshot(TreeDescription tree) {
    CO_TRY(status, co_await client_.cluster_status());
    if (status.settings.cluster_version < metadata::kNeededDataVersion) co_return Result<void>();
    const std::string name = fmt::format("clone-{:x}", random_.next());
    CO_TRY(made, co_await nodes::create_tree_snapshot(client_, {top_, name}));
    Result<void> outcome;
    procedures::RestoreOptions options{.to = top_ + '-' + name, .settings = true};
    options.observer.fails = [&](const Error& error) { outcome = fail(error); };
    CO_TRY_VOID(co_await procedures::restore_tree_snapshot(client_, {made.number, name, top_}, top_,
                                                           options));
    CO_TRY_VOID(outcome);
    CO_TRY_VOID(co_await nodes::delete_tree_snapshot(client_, made.number));
    co_return co_await compare(site_.newest(), std::move(tree), options.to);
  }

  Task<bool> has_link_outside(TreeDescription tree) {
    std::map<InodeId, int64_t> unseen_names;
    for (const auto& [name, text] : tree) {
      if (!name.starts_with('/') || name.ends_with('/')) continue;
      if (const auto found = co_await client_.attributes(top_ + name))
        --unseen_names.try_emplace(found->id, found->more_names + 1).first->second;
    }
    co_return std::ranges::any_of(unseen_names, [](const auto& file) { return file.second > 0; });
  }

  // Restores the standby's backup onto the original tree. They are equal, so no data may move.
  Task<Result<void>> fail_back(TreeDescription tree) {
    // A hard link in a removed directory counts until the leader has taken that directory apart.
    // Until then a mirror must give the remaining name bytes of its own.
    for (int waits = 0; waits < 30 && co_await has_link_outside(tree); ++waits)
      co_await site_.env.sleep(1s);
    CO_TRY(saved, co_await site_.back_up(standby_));
    const uint64_t number = saved.manifest.number;
    CO_TRY(done, co_await site_.restore(number, {.to = top_, .mirror = true, .force = true}));
    if (done.bytes > 0)
      violations_.add(Oracle::kBackup, "the way back to the unchanged {} has moved {} bytes", top_,
                      done.bytes);
    co_return co_await compare(number, std::move(tree), top_);
  }

  Task<Result<void>> mirror_over_legal_hold(uint64_t number) {
    const std::string held = top_ + "/held";
    const std::string label(metadata::kLegalHoldLabel);
    nodes::MemorySource source(std::string("evidence"));
    CO_TRY_VOID(co_await client_.put(held, source, {}));
    CO_TRY_VOID(co_await set_xattr(held, label, "ON"));
    const auto mirrored = co_await site_.restore(number, {.mirror = true, .force = true});
    CO_TRY_VOID(co_await set_xattr(held, label, "OFF"));  // fails if the file is gone
    if (!mirrored) co_return fail(mirrored.error());
    co_return Result<void>();
  }

  // Tests restoring a tree whose deepest path a rename has made longer than the path limit.
  Task<Result<void>> mirror_deep_tree() {
    const std::string deep = fmt::format("{}-deep-{}", top_, random_.next());
    const std::string copy = deep + "-copy";
    std::string chain;
    while (chain.size() < limits::kPathBytesMax * 5 / 8) chain += '/' + std::string(250, 'd');
    const std::string file = "/lower" + chain + "/file";
    CO_TRY_VOID(co_await client_.make_directory(deep + chain, true, {}));
    CO_TRY_VOID(co_await client_.make_directory(deep + "/lower" + chain, true, {}));
    nodes::MemorySource source(deep);
    CO_TRY_VOID(co_await client_.put(deep + file, source, {}));
    CO_TRY_VOID(co_await client_.rename(deep + "/lower", deep + chain + "/lower", false));
    CO_TRY(saved, co_await site_.back_up(deep));
    CO_TRY_VOID(co_await site_.restore(saved.manifest.number, {.to = copy, .mirror = true}));
    CO_TRY_VOID(co_await client_.rename(copy + chain + "/lower", copy + "/lower", false));
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await client_.get(copy + file, sink, {}));
    if (sink.bytes != deep)
      violations_.add(Oracle::kBackup, "a file beyond the path limits returns with other bytes");
    co_return Result<void>();
  }

  BackupSite& site_;
  nodes::Client& client_ = site_.client;
  Random& random_ = site_.env.random();
  Violations& violations_ = site_.violations;
  const std::string top_;
  const std::string standby_ = top_ + "-standby";
  const bool versioned_;
  std::map<uint64_t, TreeDescription> described_;  // the expected tree, by backup number
  std::optional<TreeDescription> standby_state_;   // if the last mirror has surely succeeded
  bool is_racing_ = false;
};

}  // namespace

std::unique_ptr<BackupRounds> standby_rounds(BackupSite& site, std::string top, bool versioned) {
  return std::make_unique<StandbyRounds>(site, std::move(top), versioned);
}

}  // namespace dogfs::sim
