// The operator who takes, reads, compares and deletes tree snapshots while faults come (README.md).

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/hold_up.h"
#include "core/env/nursery.h"
#include "core/namespace/store/tables.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/appender.h"
#include "nodes/transport/session.h"
#include "sim/check/groups/exported_names.h"
#include "sim/check/s3/object_paths.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/workloads/pause.h"
#include "sim/run/workloads/snapshots/snapshot_reads.h"
#include "sim/run/workloads/workload.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

constexpr size_t kTreeSnapshotsKept = 3;
constexpr std::string_view kTreeSnapshotStem = "drawn";
// Longer than one iteration of the leader's loops that prune rows and free blocks.
constexpr Duration kSnapshotHoldUp = 1300ms;

struct ExportWithSnapshot final : nodes::RowSink {
  Task<Result<void>> take(metadata::BeginImport, std::vector<metadata::ImportedRow> part) override {
    rows.insert(rows.end(), part.begin(), part.end());
    co_return Result<void>();
  }
  std::vector<metadata::ImportedRow> rows;
};

class SnapshotLoad final : public WorkloadRun {
 public:
  explicit SnapshotLoad(const RunContext& run)
      : run_(run), random_(run.machines.random("tree snapshots", 0)) {}

  void start() override {
    boot_operator(run_.machines, "snapshots",
                  [this](OperatorClients clients) { return work(clients); });
  }
  void faults_end() override { healed_ = true; }
  void stop() override { stopping_ = true; }
  bool ended() const override { return ended_; }
  void verify() override { verifying_ = true; }
  bool verified() override { return verified_; }
  void count(Tally& tally) const override {
    for (const auto& [name, value] : tally_) tally[name] = value;
  }

 private:
  using Step = Task<Result<void>>;

  const MergedLog& log() const { return run_.simulation->census.log(); }
  bool has_hard_links() const {
    return std::ranges::all_of(log().tables(),
                               [](auto* group) { return group->settings().serves_mounts; }) &&
           run_.scenario.mounts.clients + run_.scenario.mixed.clients > 0;
  }

  Task<> work(OperatorClients clients) {
    const auto is_over = [this] { return stopping_; };
    for (; !is_over();
         co_await pause_unless(clients.env, run_.scenario.tree_snapshot_every, is_over))
      (void)co_await errors_.watch("a round of snapshots", round(clients));
    ended_ = true;
    // Keeps the snapshots while other workloads await repairs, which must cover their blocks, too.
    while (!verifying_) co_await clients.env.sleep(500ms);
    for (const KeptSnapshot& kept : kept_)
      co_await errors_.insist(clients.env, "a restore after healing",
                              [&] { return read_and_restore(clients, kept); });
    // A barrier: the leader takes snapshots serially, so none is in flight after this snapshot.
    co_await errors_.insist(clients.env, "the last snapshot", [&] { return take(clients, "/"); });
    co_await errors_.insist(clients.env, "the deletion of snapshots",
                            [&] { return delete_all(clients); });
    co_await await_space(clients);
    verified_ = true;
  }

  Step round(OperatorClients clients) {
    CO_TRY_VOID(co_await clients.client.make_directory(top_ + "/in", true, {}));
    for (int i = 0; i < 4 && !stopping_; ++i) (void)co_await change(clients);
    const uint64_t choice = random_.below(8);
    if (choice == 0) CO_TRY_VOID(co_await copy_while_freed(clients));
    if (choice == 1 || choice == 4) CO_TRY_VOID(co_await truncate_moved_file(clients));
    if (choice == 2) CO_TRY_VOID(co_await snapshot_during_appends(clients));
    if (choice == 3 && random_.chance(1, 2)) CO_TRY_VOID(co_await export_all(clients));
    if (choice == 3 || choice > 4) CO_TRY_VOID(co_await snapshot_during_changes(clients));
    if (kept_.empty() || stopping_) co_return Result<void>();
    for (int i = 0; i < 3; ++i, ++tally_["snapshot_reads"])
      CO_TRY_VOID(co_await read_in_snapshot(clients, random_kept_snapshot(), run_.violations));
    CO_TRY_VOID(co_await check_snapshot_diff(clients, random_kept_snapshot(), kept_.back(),
                                             run_.violations));
    while (kept_.size() > kTreeSnapshotsKept)
      CO_TRY_VOID(co_await forget(clients, random_.below(kept_.size())));
    co_return Result<void>();
  }

  // --- Changes of the operator's own tree ---

  std::string random_directory() {
    static constexpr const char* kDirectories[] = {"", "/in", "/in", "/in/sub", "/out", "/out/sub"};
    return top_ + kDirectories[random_.below(std::size(kDirectories))];
  }
  std::string any_file() { return random_directory() + (random_.chance(1, 2) ? "/a" : "/b"); }
  std::string new_name() { return fmt::format("{}/n{}", top_, ++names_); }
  KeptSnapshot random_kept_snapshot() { return kept_[random_.below(kept_.size())]; }

  Step put(OperatorClients clients, std::string path, bool pack) {
    const std::string fill(1, static_cast<char>('a' + random_.below(26)));
    nodes::MemorySource bytes(std::string(random_.between(100, 6000), fill.front()));
    const metadata::Label label{metadata::LabelKind::kXattr, std::string(kFillLabel), fill};
    CO_TRY_VOID(co_await clients.client.make_directory(path.substr(0, path.rfind('/')), true, {}));
    CO_TRY_VOID(co_await clients.client.put(
        path, bytes, {.attributes = {.labels = {label}}, .pack = pack, .in_blocks = !pack}));
    co_return Result<void>();
  }

  Step change(OperatorClients clients) {
    const std::string path = any_file();
    std::vector<metadata::Operation> changes{
        metadata::Rename{path, any_file()},
        metadata::Copy{.from = path, .to = any_file()},
        metadata::Truncate{path, random_.below(2) * 50},
        metadata::SetAttributes{.path = path, .mode = static_cast<uint16_t>(random_.below(0777))},
        metadata::Remove{path, false, true},
        metadata::Rename{top_ + "/in/sub", top_ + "/out/sub"},
        metadata::Remove{top_ + (random_.chance(1, 2) ? "/in/sub" : "/out/sub"), true, true}};
    if (has_hard_links())
      changes.insert(changes.end(), 3,
                     metadata::RestoreEntry{.path = top_ + "/in/link",
                                            .step = metadata::RestoreStep::kLink,
                                            .linked_path = path});
    const metadata::Operation operation = changes[random_.below(changes.size())];
    ExpectedCodes expected = kPathConflicts;
    // A file may be shorter than its truncation, and be copied onto itself.
    if (std::holds_alternative<metadata::Truncate>(operation) ||
        std::holds_alternative<metadata::Copy>(operation))
      expected.add(Code::kInvalid);
    const auto done =
        co_await errors_.watch("a change beside snapshots",
                               clients.client.put_parts().session.execute(operation), expected);
    if (done || !done.error().is(Code::kNotFound)) co_return Result<void>();
    co_return co_await errors_.watch("a put beside snapshots",
                                     put(clients, path, random_.chance(1, 3)));
  }

  // Renames a file across groups while a snapshot is taken, which must see no half-done rename.
  Task<> keep_renaming(OperatorClients clients) {
    for (int i = 0; i < 12 && taking_; ++i) {
      const std::string next = new_name();
      if (!co_await clients.client.rename(metadata::Rename{std::exchange(token_, next), next}))
        (void)co_await put(clients, next, true);
    }
    if (!stopping_) (void)co_await change(clients);
  }

  // Writes while a snapshot is taken. Unlike renames, writes take no lock that would restart it.
  Task<> keep_writing(OperatorClients clients) {
    for (int i = 0; i < 24 && taking_; ++i) {
      const metadata::PutInline write{.path = fmt::format("{}/in/w{}", top_, i % 3)};
      (void)co_await clients.client.put_parts().session.execute(write);
    }
  }

  static Task<Result<std::unique_ptr<nodes::Appender>>> open_log(OperatorClients clients,
                                                                 std::string path) {
    const metadata::Label fill{.name = std::string(kFillLabel), .value = "r"};
    co_return co_await clients.client.open_append(path, {.attributes = {.labels = {fill}}});
  }

  // Appends during a snapshot. A second file opens while the first is being sealed, and stays open.
  Task<> keep_appending(OperatorClients clients, nodes::Appender& file) {
    co_await clients.env.sleep(30ms);
    const auto late = co_await open_log(clients, top_ + "/late-log");
    if (late) (void)co_await (*late)->append(Buffer::copy("r"));
    for (Duration pause = 1ms; taking_ && co_await file.append(Buffer::copy("r")); pause += 10ms)
      co_await clients.env.sleep(pause);
    if (late) (void)co_await clients.client.close_appends((*late)->file());
  }

  void hold_up_leaders(std::string_view point, Duration time) {
    for (Host* host : run_.simulation->cluster.metadata())
      if (!healed_) host->hold_up(point, run_.machines.now() + time);
  }

  // --- Snapshots ---

  Step take(OperatorClients clients, std::string path) {
    const metadata::SnapshotNumber begun = log().tables().front()->local().snapshots().highest;
    CO_TRY(made, co_await nodes::create_tree_snapshot(
                     clients.client, {path, fmt::format("{}_{}", kTreeSnapshotStem, ++names_)}));
    unsealed_files_ = made.unsealed_files;
    if (made.number <= begun)
      run_.violations.add(Oracle::kTreeSnapshot, "snapshot {} is older than its call", made.number);
    auto then = log().snapshots().moment(made.number);
    if (!then) co_return fail(Code::kUnavailable, "the merged log has not come so far");
    kept_.push_back({made.number, std::move(path), std::move(then),
                     [this]() -> auto& { return log().snapshots().origins(); }});
    ++tally_["tree_snapshots"];
    tally_["tree_snapshots_of_groups"] += log().partitioned() ? 1 : 0;
    tally_["tree_snapshots_with_links"] += kept_.back().then->stat(top_ + "/in/link") ? 1 : 0;
    co_return Result<void>();
  }

  Task<> take_into(OperatorClients clients, std::string path, Result<void>& outcome) {
    co_await clients.env.sleep(1ms * static_cast<int>(random_.below(10)));
    outcome = co_await take(clients, std::move(path));
    taking_ = false;
  }

  Step snapshot_during(OperatorClients clients, std::string path, Task<> other) {
    Result<void> outcome;
    taking_ = true;
    co_await nursery(clients.env, [&](Nursery& both) {
      both.spawn(std::move(other));
      both.spawn(take_into(clients, path, outcome));
      return both.join();
    });
    co_return outcome;
  }

  Step snapshot_during_changes(OperatorClients clients) {
    if (random_.chance(1, 4)) hold_up_leaders(kCutHeldUp, kSnapshotHoldUp);
    if (random_.chance(1, 3)) hold_up_leaders(kOutcomeHeldUp, 150ms);
    const std::string paths[] = {"/", top_, top_ + "/in", top_ + "/in"};
    const std::string& path = paths[random_.below(std::size(paths))];
    return snapshot_during(clients, path,
                           random_.chance(1, 3) ? keep_writing(clients) : keep_renaming(clients));
  }

  Step snapshot_during_appends(OperatorClients clients) {
    const std::string path = top_ + "/log";
    CO_TRY(file, co_await open_log(clients, path));
    CO_TRY(offset, co_await file->append(Buffer::copy("r")));
    CO_TRY_VOID(co_await snapshot_during(clients, top_, keep_appending(clients, *file)));
    CO_TRY(then, kept_.back().then->stat(path));
    if (then.length <= offset && unsealed_files_ == 0)
      run_.violations.add(Oracle::kTreeSnapshot, "a snapshot lacks a record from before its call");
    ++tally_["tree_snapshots_of_appends"];
    const auto past = clients.client.at_snapshot(kept_.back().number);
    CO_TRY_VOID(co_await check_filled_file(*past, path, then, run_.violations));
    if (const auto late = kept_.back().then->stat(top_ + "/late-log"))
      CO_TRY_VOID(co_await check_filled_file(*past, top_ + "/late-log", *late, run_.violations));
    co_return co_await clients.client.close_appends(file->file());
  }

  // Exports a snapshot that holds the only reference to a block, and that is deleted next.
  Step export_all(OperatorClients clients) {
    const std::string path = new_name();
    CO_TRY_VOID(co_await put(clients, path, false));
    CO_TRY_VOID(co_await take(clients, top_));
    CO_TRY_VOID(co_await clients.client.truncate(path, 0));
    ExportWithSnapshot exported;
    CO_TRY_VOID(co_await clients.client.export_namespace(exported, std::string(kTreeSnapshotStem)));
    check_exported_names(exported.rows, run_.violations);
    CO_TRY_VOID(co_await forget(clients, kept_.size() - 1));
    co_return Result<void>();
  }

  // Truncates a snapshotted file from its block's group. Only the file's group keeps the old row.
  Step truncate_moved_file(OperatorClients clients) {
    const std::string first = new_name(), second = new_name();
    CO_TRY_VOID(co_await put(clients, first, false));
    CO_TRY_VOID(co_await clients.client.copy(first, second, true));
    CO_TRY_VOID(co_await clients.client.remove(first, false, true));
    CO_TRY_VOID(co_await take(clients, top_));
    CO_TRY_VOID(co_await clients.client.rename(metadata::Rename{second, first}));
    hold_up_leaders(kOutcomeHeldUp, kSnapshotHoldUp);
    CO_TRY_VOID(co_await clients.client.truncate(first, 0));
    co_return Result<void>();
  }

  // Sends a copy from a deleted snapshot just when the leader is about to free its blocks.
  Step copy_while_freed(OperatorClients clients) {
    const std::string path = new_name();
    CO_TRY_VOID(co_await put(clients, path, false));
    CO_TRY_VOID(co_await take(clients, top_));
    const auto past = clients.client.at_snapshot(kept_.back().number);
    CO_TRY(part, co_await past->put_parts().session.query_for<metadata::SnapshotFilePart>(
                     metadata::SnapshotFileQuery{path}));
    CO_TRY_VOID(co_await forget(clients, kept_.size() - 1));
    co_await clients.env.sleep(kSnapshotHoldUp);
    hold_up_leaders(kFreeingHeldUp, 2 * kSnapshotHoldUp);
    CO_TRY_VOID(co_await clients.client.truncate(path, 0));
    co_await clients.env.sleep(kSnapshotHoldUp);
    const metadata::CopyFromSnapshot copy{.path = path, .part = part.value};
    if (co_await errors_.watch("a copy from a deleted snapshot",
                               clients.client.put_parts().session.execute(copy),
                               {Code::kNotFound, Code::kUnavailable}))
      ++tally_["late_snapshot_copies"];
    co_return Result<void>();
  }

  Step forget(OperatorClients clients, size_t index) {
    log().snapshots().check(log().tables());
    const metadata::SnapshotNumber number = kept_[index].number;
    kept_.erase(kept_.begin() + static_cast<ptrdiff_t>(index));
    CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients.client, number, true));
    co_return Result<void>();
  }

  // --- The final checks ---

  // Of a snapshot of "/", restores only the operator's own tree, whose bytes are known.
  Step read_and_restore(OperatorClients clients, KeptSnapshot kept) {
    for (int i = 0; i < 4; ++i)
      CO_TRY_VOID(co_await read_in_snapshot(clients, kept, run_.violations));
    if (!run_.scenario.expect.durable) co_return Result<void>();
    const std::string path = kept.path == "/" ? top_ : kept.path;
    CO_TRY_VOID(co_await check_restored_snapshot(clients, kept, path, new_name(), run_.violations));
    ++tally_["tree_snapshots_restored"];
    co_return Result<void>();
  }

  // Deletes all snapshots, including those that other workloads have left.
  static Step delete_all(OperatorClients clients) {
    CO_TRY(all, co_await nodes::list_tree_snapshots(clients.client));
    for (const metadata::TreeSnapshot& snapshot : all)
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients.client, snapshot.number, true));
    co_return Result<void>();
  }

  Task<> await_space(OperatorClients clients) {
    for (const Instant end = clients.env.now() + 30s;; co_await clients.env.sleep(500ms)) {
      uint64_t rows = 0, bytes = 0;
      for (const metadata::Tables* group : log().tables()) {
        rows += group->local().counters().old_rows + group->local().snapshots().records.size();
        bytes += group->local().counters().held_bytes;
      }
      if (rows + bytes == 0) co_return;
      if (clients.env.now() < end) continue;
      co_return run_.violations.add(Oracle::kSpace,
                                    "{} rows and {} held bytes are left after the last snapshot",
                                    rows, bytes);
    }
  }

  const RunContext& run_;
  ErrorJudge& errors_ = run_.errors;
  Random random_;
  const std::string top_{model::kSnapshotsDirectory};
  std::string token_ = top_ + "/n0";
  std::vector<KeptSnapshot> kept_;
  uint64_t names_ = 0;
  uint32_t unsealed_files_ = 0;  // files with an open append block in the last snapshot
  Tally tally_;
  bool taking_ = false;
  bool healed_ = false;
  bool stopping_ = false;
  bool ended_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

void draw_tree_snapshots(Random random, Scenario& scenario) {
  scenario.tree_snapshot_every = 1ms * static_cast<int>(random.between(1500, 4000));
  scenario.cluster.compact_after = std::min<Duration>(scenario.cluster.compact_after, 1s);
}

}  // namespace

WorkloadKind tree_snapshot_workload() {
  return {.name = "the tree snapshots",
          .is_in = [](const Scenario& scenario) { return scenario.tree_snapshot_every > 0s; },
          .make = make_workload<SnapshotLoad>,
          .verifies = "the snapshots were read and deleted",
          .draw = draw_tree_snapshots,
          .weight = 4,
          .floors = {{"tree_snapshots", 81, 3},
                     {"tree_snapshots_of_groups", 27, 3},
                     {"snapshot_reads", 81, 6}}};
}

}  // namespace dogfs::sim
