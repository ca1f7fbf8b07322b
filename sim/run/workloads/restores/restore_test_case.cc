#include "sim/run/workloads/restores/restore_test_case.h"

#include <map>

#include "core/env/deadline.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/directories.h"
#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"

namespace dogfs::sim {
namespace {

// Describes a tree without the queries that the restore itself uses for comparing.
Task<Result<TreeListing>> tree_listing_of(Env& env, nodes::Client& client, std::string top) {
  std::map<std::string, metadata::Attributes> entries;
  CO_TRY_VOID(co_await procedures::walk_tree(
      env, client, top,
      [&](const auto& path, const auto& found) { return entries.emplace(path, found).second; }));
  TreeListing out;
  std::map<InodeId, std::string> first_names;
  for (const auto& [path, found] : entries) {
    const bool is_file = found.kind == metadata::EntryKind::kFile;
    nodes::MemorySink sink;
    if (is_file && found.type == metadata::FileType::kRegular)
      CO_TRY_VOID(co_await client.get(fmt::format("{}/{}", top, path), sink, {}));
    out[path] = {
        fmt::format("the {} {} of '{}', mode {:o}, time {}, target '{}'",
                    is_file ? file_type_name(found.type) : "directory",
                    first_names.try_emplace(found.id, path).first->second, found.inode.owner,
                    found.inode.mode.value_or(0), found.modified.nanoseconds, found.link_target),
        std::move(sink.bytes)};
  }
  co_return out;
}

// Describes the first difference between the trees, or returns "" if there is none.
std::string first_restore_flaw(const TreeListing& wanted, TreeListing found, bool removes) {
  for (const auto& [path, entry] : wanted) {
    const auto there = found.extract(path);
    if (!there) return path + " is missing";
    if (there.mapped().second != entry.second) return path + " has other bytes";
    if (there.mapped() != entry)
      return fmt::format("{} is {}, not {}", path, there.mapped().first, entry.first);
  }
  return removes && !found.empty() ? found.begin()->first + " was not removed" : "";
}

class RestoreTestRun : RestoreTestCase {
 public:
  explicit RestoreTestRun(RestoreTestCase test_case) : RestoreTestCase(std::move(test_case)) {}

  Task<Result<void>> run() {
    CO_TRY_VOID(co_await build());
    CO_TRY(then, co_await tree_listing_of(desk.env, desk.client, tree_));
    CO_TRY(made, co_await nodes::create_tree_snapshot(desk.client, {tree_, "good"}));
    promised[made.number] = {{made.number, "good", tree_}, then};
    CO_TRY_VOID(co_await make_mistakes());
    CO_TRY(spoiled, co_await tree_listing_of(desk.env, desk.client, tree_));
    procedures::SnapshotRestore asked{{made.number, "good", tree_}, tree_, tree_};
    // A restore that removes nothing rightly refuses to replace a file by a directory.
    asked.removes = random.chance(2, 3) || spoiled.contains("moved");
    CO_TRY(saved, co_await restore(asked, then));
    if (saved) promised[saved->number] = {*saved, spoiled};
    if (saved && random.chance(1, 2)) {
      CO_TRY_VOID(co_await restore(
          {.snapshot = *saved, .path = tree_, .to = tree_, .saves_target = false}, spoiled));
      ++tally["restores_undone"];
    }
    asked.to = top + "/clone";
    CO_TRY_VOID(co_await restore(asked, then));
    // Deletes the snapshot and the original tree. The clone must keep the blocks that it shares.
    promised.erase(made.number);
    CO_TRY_VOID(co_await nodes::delete_tree_snapshot(desk.client, made.number));
    CO_TRY_VOID(co_await desk.client.remove(tree_, true, true));
    co_return Result<void>();
  }

  Task<Result<void>> restore_to_top(PromisedTree kept) {
    CO_TRY_VOID(co_await restore({kept.snapshot, kept.snapshot.path, top}, kept.tree));
    co_return Result<void>();
  }

 private:
  // All files get the same modification time, and many the same length.
  Task<Result<void>> put(std::string name) {
    nodes::MemorySource bytes(
        fmt::format("{:<{}x}", random.next(), name.ends_with("large") ? 20'000 : 20));
    CO_TRY_VOID(co_await desk.client.put(tree_ + name, bytes,
                                         {.attributes = {.owner = "ada", .mode = 0640},
                                          .modified = WallTime{1},
                                          .pack = random.chance(1, 2)}));
    co_return Result<void>();
  }

  Task<Result<void>> build() {
    CO_TRY_VOID(co_await procedures::make_directory_like(desk.client, tree_ + "/folder",
                                                         {.owner = "bob", .mode = 0750}));
    for (const char* name : {"/small", "/large", "/folder/large"}) CO_TRY_VOID(co_await put(name));
    if (!with_links) co_return Result<void>();
    CO_TRY_VOID(
        co_await desk.client.make_symlink({.path = tree_ + "/symlink", .target = "folder"}));
    CO_TRY_VOID(co_await desk.client.put_parts().session.execute(
        metadata::RestoreEntry{.path = tree_ + "/folder/link",
                               .step = metadata::RestoreStep::kLink,
                               .linked_path = tree_ + "/large"}));
    ++tally["restores_with_links"];
    co_return Result<void>();
  }

  Task<Result<void>> make_mistakes() {
    nodes::Client& client = desk.client;
    for (const char* name : {"/small", "/large", "/new"})
      if (random.chance(1, 2)) CO_TRY_VOID(co_await put(name));
    if (random.chance(1, 3)) CO_TRY_VOID(co_await client.truncate(tree_ + "/folder/large", 9000));
    if (random.chance(1, 3))
      CO_TRY_VOID(co_await client.set_attributes({.path = tree_ + "/folder", .mode = 0777}));
    if (random.chance(1, 2)) {
      CO_TRY_VOID(co_await client.rename(metadata::Rename{tree_ + "/folder", tree_ + "/moved"}));
      CO_TRY_VOID(co_await put("/folder"));
    }
    co_return Result<void>();
  }

  // Restores and checks a tree. Returns the target's safety snapshot, unless it was interrupted.
  Task<Result<std::optional<metadata::TreeSnapshot>>> restore(procedures::SnapshotRestore asked,
                                                              TreeListing wanted) {
    const auto attempt = [&] {
      return procedures::restore_tree_snapshot(desk.env, desk.client, asked);
    };
    const bool is_cut = random.chance(1, 3);
    if (is_cut && !co_await within(desk.env, 1ms * static_cast<int>(random.below(150)), attempt()))
      ++tally["restores_cut_off"];
    // A request of the cancelled attempt may take effect late, so one more attempt is allowed.
    for (int attempts_left = is_cut ? 2 : 1;;) {
      CO_TRY(done, co_await attempt());
      if (done.failure) co_return fail(*done.failure);
      CO_TRY(found, co_await tree_listing_of(desk.env, desk.client, asked.to));
      const std::string flaw = first_restore_flaw(wanted, std::move(found), asked.removes);
      if (!flaw.empty() && --attempts_left > 0) continue;
      if (!flaw.empty())
        violations.add(Oracle::kDurability, "after the restore of {} to {}, {}",
                       asked.snapshot.name, asked.to, flaw);
      ++tally["restores_judged"];
      co_return is_cut ? std::nullopt : done.saved;
    }
  }

  const std::string tree_ = top + "/tree";
};

}  // namespace

Task<Result<void>> run_restore_test_case(RestoreTestCase test_case) {
  RestoreTestRun running(std::move(test_case));
  co_return co_await running.run();
}

Task<Result<void>> restore_promised_tree(RestoreTestCase test_case, PromisedTree kept) {
  RestoreTestRun running(std::move(test_case));
  co_return co_await running.restore_to_top(std::move(kept));
}

}  // namespace dogfs::sim
