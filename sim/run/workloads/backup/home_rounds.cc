#include "sim/run/workloads/backup/home_rounds.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "nodes/backup/browser.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/check/content.h"
#include "sim/run/workloads/backup/home_tree.h"

namespace dogfs::sim {
namespace {

class HomeRounds final : public BackupRounds {
 public:
  HomeRounds(BackupSite& site, std::string top) : site_(site), top_(std::move(top)) {}

  Task<Result<void>> play(bool in_doubt) override {
    CO_TRY_VOID(co_await heal());
    CO_TRY_VOID(co_await change_home_tree(random_, client_, top_));
    // Does not compare this backup, since delayed changes of a failed restore may arrive during it.
    if (in_doubt) {
      CO_TRY_VOID(co_await site_.back_up(top_, 3));
      co_return Result<void>();
    }
    CO_TRY_VOID(co_await back_up(any_series(), static_cast<uint32_t>(random_.below(4))));
    CO_TRY_VOID(co_await stress_store(random_.below(kStresses)));
    CO_TRY_VOID(co_await search());
    const auto& known = site_.acknowledged();
    if (known.empty()) co_return Result<void>();
    co_return co_await change_and_restore(
        std::next(known.begin(), static_cast<ptrdiff_t>(random_.below(known.size())))->first);
  }

  Task<Result<void>> restore_elsewhere(uint64_t number, std::string to) override {
    CO_TRY_VOID(co_await site_.restore(number, {.to = to}));
    if (!saved_.contains(number)) co_return Result<void>();
    const std::string path = site_.acknowledged().at(number);
    CO_TRY(found, co_await read_home_tree(client_, to));
    HomeTree wanted;
    for (const auto& [name, entry] : home_subtree(saved_[number], path))
      wanted[to + name.substr(path.size())] = entry;
    wanted[to].mode &= found[to].mode;  // the root is narrowed to make up for a more open parent
    if (home_subtree(found, to) != wanted)
      violations_.add(Oracle::kBackup, "backup {} of {} differs from its copy {}", number, path,
                      to);
    co_return Result<void>();
  }

  Task<Result<void>> finish() override {
    CO_TRY_VOID(co_await change_home_tree(random_, client_, top_));
    CO_TRY_VOID(co_await fill_store());
    CO_TRY_VOID(co_await client_.set_attributes(home_policy_change(top_, true)));
    CO_TRY_VOID(co_await back_up(top_, 0));
    CO_TRY_VOID(co_await client_.set_attributes(home_policy_change(top_, false)));
    CO_TRY_VOID(co_await restore(site_.newest()));
    co_await site_.check_store();
    for (const auto& [number, path] : site_.acknowledged())
      CO_TRY_VOID(co_await change_and_restore(number));
    co_return co_await mirror_deep_tree();
  }

 private:
  static constexpr uint64_t kStresses = 7;

  std::string any_series() {
    return top_ + kHomeDirectories.at(random_.below(kHomeDirectories.size()));
  }

  Task<Result<void>> put_new_bytes(std::string path, size_t size) {
    nodes::MemorySource source(make_bytes(size, random_.next()));
    CO_TRY_VOID(co_await client_.put(path, source, {}));
    co_return Result<void>();
  }

  Task<Result<void>> back_up(std::string path, uint32_t keep, CommandFaults faults = {}) {
    CO_TRY(tree, co_await read_home_tree(client_, top_));
    const uint64_t previous = site_.newest();
    const auto done = co_await site_.back_up(path, keep, std::move(faults));
    if (site_.newest() > previous) saved_[site_.newest()] = std::move(tree);
    if (keep > 0) co_await site_.check_store();
    co_return done ? Result<void>() : fail(done.error());
  }

  Task<Result<void>> stress_store(uint64_t kind) {
    using enum ProxyFault::Kind;
    Result<void> done;
    if (kind < 2) {
      const ProxyFault fault{kind == 0 ? kNotFoundPage : kFlippedBit, "GET packs/",
                             random_.below(2), kind == 0 ? 3U : 1U};
      CO_TRY(found, co_await site_.repair({.proxy = fault}));
      if (!found.is_intact())
        violations_.add(Oracle::kBackup, "a repair takes a proxy's fault for damage");
    } else if (kind == 2) {
      const auto newest =
          site_.bucket.objects.lower_bound(fmt::format("backups/{:010}", site_.newest()));
      site_.bucket.unlisted_key = newest->first;
      done = co_await site_.prune(2);
      site_.bucket.unlisted_key.clear();
    } else if (kind == 3) {
      const ProxyFault fault{kDenied, "DELETE backups/", 0, UINT64_MAX};
      done = co_await back_up(site_.acknowledged().at(site_.newest()), 1, {.proxy = fault});
      if (!done && done.error().is(Code::kDenied)) done = {};
    } else if (kind == 4) {
      CO_TRY_VOID(co_await put_new_bytes(top_ + "/todo", 700));
      done = co_await back_up(top_, 0, {.proxy = ProxyFault{kWelcomePage, "PUT packs/", 0, 2}});
    } else {
      CO_TRY_VOID(co_await (kind == 5 ? fill_store() : damage_pack()));
    }
    co_await site_.check_store();
    co_return done;
  }

  // Tests a backup into a full store, which must succeed by pruning a large expired backup.
  Task<Result<void>> fill_store() {
    const std::string path = any_series();
    CO_TRY_VOID(co_await put_new_bytes(path + "/todo", 24'000));
    CO_TRY_VOID(co_await back_up(path, 0));
    CO_TRY_VOID(co_await put_new_bytes(path + "/todo", 700));
    CO_TRY_VOID(co_await back_up(path, 0));
    site_.bucket.capacity_bytes = site_.bucket.used_bytes();
    const auto done = co_await back_up(path, 1);
    site_.bucket.capacity_bytes = UINT64_MAX;
    co_return done;
  }

  // Damages a data object in the backup store, whose files the cluster still has.
  Task<Result<void>> damage_pack() {
    CO_TRY_VOID(co_await put_new_bytes(top_ + "/todo", 700));
    const auto older = site_.bucket.objects;
    CO_TRY_VOID(co_await back_up(top_, 0));
    for (auto& [key, bytes] : site_.bucket.objects)
      if (key.starts_with("packs/data-") && !older.contains(key) &&
          !std::exchange(is_damaged_, true))
        bytes[random_.below(bytes.size())] ^= 1;
    CO_TRY(found, co_await site_.repair({.proxy = ProxyFault()}));
    if (found.is_intact()) violations_.add(Oracle::kBackup, "a repair overlooks a flipped bit");
    co_return co_await heal();
  }

  Task<Result<void>> heal() override {
    if (is_damaged_) CO_TRY_VOID(co_await back_up(top_, 0));
    is_damaged_ = false;
    co_return Result<void>();
  }

  Task<Result<void>> search() {
    BackupSite::Connection connection(site_, {});
    CO_TRY(stored, co_await connection.repository.manifests());
    CO_TRY_VOID(co_await connection.repository.load_index(backup::Repository::Doomed::kRead));
    std::set<std::string> found;
    backup::Browser browser(
        connection.repository,
        {.found = [&](const auto&, const std::string& path, const auto&) { found.insert(path); },
         .matches = [](std::string_view name) { return name == "notes"; },
         .recursive = true});
    const std::string file = any_series() + "/notes";
    for (const backup::Manifest& manifest : stored.intact) {
      if (!saved_.contains(manifest.number)) continue;
      std::set<std::string> wanted;
      for (const auto& [path, entry] : home_subtree(saved_[manifest.number], manifest.path))
        if (path.ends_with("/notes")) wanted.insert(path);
      CO_TRY_VOID(co_await browser.list(&manifest, manifest.path, manifest.root));
      CO_TRY(records, co_await browser.look_up(&manifest, file));
      if (std::exchange(found, {}) != wanted || records.size() != wanted.count(file))
        violations_.add(Oracle::kBackup, "a search of backup {} finds other files than {} had",
                        manifest.number, manifest.path);
    }
    co_return Result<void>();
  }

  Task<Result<void>> change_and_restore(uint64_t number) {
    CO_TRY_VOID(co_await change_home_tree(random_, client_, top_));
    if (random_.chance(1, 3))
      CO_TRY_VOID(co_await client_.remove(random_.chance(1, 2) ? top_ : any_series(), true, true));
    co_return co_await restore(number);
  }

  Task<Result<void>> restore(uint64_t number) {
    CO_TRY(before, co_await read_home_tree(client_, top_));
    HomeRestore run{
        .path = site_.acknowledged().at(number), .mirror = random_.chance(1, 3), .before = before};
    metadata::SnapshotNumber undo = 0;
    backup::RestoreOptions options{.mirror = run.mirror, .force = run.mirror, .dry_run = true};
    options.allow_public = true;  // the tree's policy may have become public since the backup
    options.report.saved = [&](const metadata::TreeSnapshot& snapshot) { undo = snapshot.number; };
    options.report.change = [&](const procedures::SettingChange& change) {
      if (!change.kept) run.reported.insert(fmt::format("{} {}", change.path, change.setting));
    };
    CO_TRY_VOID(co_await site_.restore(number, options));
    const std::set<std::string> announced = std::exchange(run.reported, {});
    options.dry_run = false;
    CO_TRY_VOID(co_await site_.restore(number, options));
    if (!saved_.contains(number)) co_return Result<void>();
    if (announced != run.reported)
      violations_.add(Oracle::kBackup, "a restore of {} reports other changes than its dry run",
                      run.path);
    CO_TRY(after, co_await read_home_tree(client_, top_));
    run.saved = saved_[number];
    run.after = std::move(after);
    check_home_restore(run, violations_);
    ++site_.tally["backups_restored_in_place"];
    co_return co_await check_undo(std::move(run), undo);
  }

  Task<Result<void>> check_undo(HomeRestore run, metadata::SnapshotNumber undo) {
    if (!run.before.contains(run.path)) co_return Result<void>();
    HomeTree kept = run.after;
    if (undo != 0) {
      const auto reader = client_.at_snapshot(undo);
      CO_TRY(then, co_await read_home_tree(*reader, run.path));
      kept = std::move(then);
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(client_, undo));
    }
    if (home_subtree(kept, run.path) != home_subtree(run.before, run.path))
      violations_.add(Oracle::kBackup, "no snapshot undoes the restore of {}", run.path);
    co_return Result<void>();
  }

  // Tests restoring a tree whose deepest path a rename has made longer than the path limit.
  Task<Result<void>> mirror_deep_tree() {
    const std::string deep = fmt::format("{}-deep-{}", top_, ++deep_trees_);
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
  std::map<uint64_t, HomeTree> saved_;  // the whole tree at the time of each backup
  bool is_damaged_ = false;  // the store is damaged, so the next backup must upload data again
  int deep_trees_ = 0;
};

}  // namespace

std::unique_ptr<BackupRounds> home_rounds(BackupSite& site, std::string top) {
  return std::make_unique<HomeRounds>(site, std::move(top));
}

}  // namespace dogfs::sim
