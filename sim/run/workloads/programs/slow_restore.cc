#include "sim/run/workloads/programs/slow_restore.h"

#include <algorithm>
#include <utility>

#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/held_work.h"

namespace dogfs::sim {
namespace {

class SlowRestore {
 public:
  SlowRestore(Program& program, metadata::TreeSnapshot snapshot)
      : program_(program), snapshot_(std::move(snapshot)) {}

  Task<> run(std::function<Task<>()> meanwhile) {
    if (!co_await program_.run.errors.watch("the reading of a snapshot",
                                            program_.read(snapshot_.path, snapshot_.number, saved_),
                                            Code::kNotFound) ||
        saved_.entries.empty())
      co_return;
    const Instant began = program_.cluster.now();
    co_await nursery(program_.env, [&](Nursery& beside) { return stall(beside, meanwhile); });
    if (outcome_) {
      co_await compare();
    } else if (outcome_.error().is(Code::kNotFound) && was_read_) {
      program_.report(Oracle::kTreeSnapshot,
                      "a running restore has lost its snapshot: " + outcome_.error().message);
    } else if (!outcome_.error().is(Code::kNotFound) && !outcome_.error().is(Code::kNoSpace)) {
      program_.run.errors.judge("a slow restore", began, outcome_.error());
      co_await program_.await_calm();
      co_await program_.env.sleep(1s);
    }
    co_await program_.insist([this] { return remove_copy(); });
  }

 private:
  // A saved quota may stop the restore.
  Task<> restore() {
    procedures::RestoreOptions options{.to = to_, .allow_public = true, .saves_target = false};
    options.observer.fails = [this](const Error& error) {
      if (outcome_) outcome_ = fail(error);
    };
    const auto done = co_await procedures::restore_tree_snapshot(program_.client, snapshot_,
                                                                 snapshot_.path, options);
    if (!done) outcome_ = fail(done.error());
    has_ended_ = true;
  }

  // Only the restore reads snapshots until it stalls. The steps meanwhile read none.
  Task<> stall(Nursery& beside, std::function<Task<>()> meanwhile) {
    Host& host = program_.cluster.world().host("program");
    const uint64_t met = host.hold_ups_met(nodes::kSnapshotReaderHeldUp);
    beside.spawn(restore());
    co_await program_.env.sleep(1us * static_cast<int64_t>(program_.random.below(30'000)));
    host.hold_up(nodes::kSnapshotReaderHeldUp, kNever);
    while (!has_ended_ && host.hold_ups_met(nodes::kSnapshotReaderHeldUp) == met)
      co_await program_.env.sleep(20ms);
    const auto listed = co_await nodes::list_tree_snapshots(program_.client, snapshot_.name);
    was_read_ = !has_ended_ && listed &&
                std::ranges::count(*listed, snapshot_.number, &metadata::TreeSnapshot::number) > 0;
    if (was_read_) {
      ++program_.tally["restores_beside_schedules"];
      co_await meanwhile();
    }
    host.hold_up(nodes::kSnapshotReaderHeldUp, program_.cluster.now());
    co_await beside.join();
  }

  Task<> compare() {
    ProgramTree found;
    if (!co_await program_.insist([&] { return program_.read(to_, 0, found); })) co_return;
    for (const auto& [path, saved] : saved_.entries) {
      const ProgramEntry* entry = found.find(to_ + path.substr(snapshot_.path.size()));
      if (entry == nullptr || entry->kind != saved.kind || entry->bytes != saved.bytes)
        co_return program_.report(
            Oracle::kTreeSnapshot,
            fmt::format("the restore of {} has not brought back {}", snapshot_.name, path));
    }
  }

  ProgramCall remove_copy() {
    const auto removed = co_await program_.client.remove(directory_above(to_), true, true);
    if (removed || removed.error().is(Code::kNotFound)) co_return Result<void>();
    co_return fail(removed.error());
  }

  Program& program_;
  const metadata::TreeSnapshot snapshot_;
  const std::string to_ = fmt::format("/restored-{}/tree", program_.random.next());
  ProgramTree saved_;
  Result<void> outcome_;
  bool has_ended_ = false;
  bool was_read_ = false;  // the snapshot existed while the restore waited for a read of it
};

}  // namespace

Task<> restore_slowly(Program& program, metadata::TreeSnapshot snapshot,
                      std::function<Task<>()> meanwhile) {
  if (program.cluster_version < metadata::kNeededDataVersion) co_return;
  co_await program.await_calm();
  SlowRestore restore(program, std::move(snapshot));
  co_await restore.run(std::move(meanwhile));
}

}  // namespace dogfs::sim
