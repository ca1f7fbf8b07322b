#include "sim/run/workloads/snapshots/snapshot_space.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/conversions.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"

namespace dogfs::sim {
namespace {

struct DiscardedExport final : nodes::RowSink {
  Task<Result<void>> take(metadata::BeginImport, std::vector<metadata::ImportedRow>) override {
    co_return Result<void>();
  }
};

// The snapshot is of top/in. Each file has one block.
class SnapshotSpaceCheck {
 public:
  using Step = Task<Result<void>>;

  SnapshotSpaceCheck(OperatorClients desk, const RunContext& run, std::string top)
      : desk_(desk), run_(run), top_(std::move(top)) {}

  Step run() {
    CO_TRY_VOID(co_await store_files());
    CO_TRY_VOID(co_await truncate("/in/unchanged", kKeptBytes));
    CO_TRY_VOID(co_await truncate("/in/emptied", kKeptBytes));
    CO_TRY(made, co_await nodes::create_tree_snapshot(desk_.client, {top_ + "/in", "space"}));
    CO_TRY_VOID(co_await truncate("/in/emptied", 0));
    CO_TRY_VOID(co_await truncate("/in/cut", kKeptBytes));
    CO_TRY_VOID(co_await truncate("/out/linked", 0));
    CO_TRY_VOID(co_await procedures::convert_tree(desk_.client, top_));
    CO_TRY_VOID(co_await await_exact_space(made.number));
    if (desk_.env.random().chance(1, 2)) CO_TRY_VOID(co_await compact_beside_export());
    log().snapshots().check(log().tables());
    co_return Result<void>();
  }

 private:
  static constexpr uint64_t kFileBytes = 1000;
  static constexpr uint64_t kKeptBytes = 100;
  static constexpr Duration kSpaceReturnsWithin = 60s;

  struct StoredFile {
    metadata::FileHandle file;
    BlockId block;
  };

  const MergedLog& log() const { return run_.simulation->census.log(); }
  const metadata::Tables& group_of(Slot slot) const {
    const auto groups = log().tables();
    return **std::ranges::find_if(groups,
                                  [slot](auto* group) { return group->local().owns_slot(slot); });
  }
  std::optional<metadata::BlockRow> first_block_of(const std::string& name) const {
    const BlockId block = files_.at(name).block;
    return group_of(slot_of(block)).block(block);
  }

  Step put(std::string name, placement::Policy policy) {
    nodes::MemorySource bytes(name + std::string(kFileBytes - name.size(), '.'));
    CO_TRY_VOID(co_await desk_.client.put(top_ + name, bytes,
                                          {.policy = policy, .pack = false, .in_blocks = true}));
    const metadata::LocateQuery query{.path = top_ + name, .length = kFileBytes};
    CO_TRY(found,
           co_await desk_.client.put_parts().session.query_for<metadata::FileLocation>(query));
    if (found.value.blocks.size() != 1)
      co_return fail(Code::kPrecondition, "{} has {} blocks", name, found.value.blocks.size());
    files_[name] = {found.value.file, found.value.blocks.front().block};
    co_return Result<void>();
  }

  Step truncate(std::string name, uint64_t length) {
    CO_TRY_VOID(co_await desk_.client.truncate(top_ + name, length));
    co_return Result<void>();
  }

  Step store_files() {
    CO_TRY_VOID(co_await desk_.client.make_directory(top_ + "/in", true, {}));
    CO_TRY_VOID(co_await desk_.client.make_directory(top_ + "/out", true, {}));
    CO_TRY(top, co_await desk_.client.attributes(top_));
    usual_ = top.policy;
    CO_TRY(strong, placement::Policy::parse(fmt::format(
                       "rep-{}", std::min(usual_.width(), usual_.parity_shards() + 2))));
    static constexpr const char* kUsualFiles[] = {"/in/unchanged", "/in/emptied", "/in/cut",
                                                  "/out/linked"};
    for (const char* name : kUsualFiles) CO_TRY_VOID(co_await put(name, usual_));
    CO_TRY_VOID(co_await put("/in/strong", strong));
    CO_TRY_VOID(co_await put("/out/strong", strong));
    CO_TRY_VOID(co_await desk_.client.copy(top_ + "/out/strong", top_ + "/out/copy", true));
    if (!log().tables().front()->settings().serves_mounts) co_return Result<void>();
    const metadata::RestoreEntry link{.path = top_ + "/out/link",
                                      .step = metadata::RestoreStep::kLink,
                                      .linked_path = top_ + "/out/linked"};
    CO_TRY_VOID(co_await desk_.client.put_parts().session.execute(link));
    co_return Result<void>();
  }

  // Describes the first excess, or returns "".
  std::string find_excess(uint64_t listed_bytes) const {
    for (const std::string name : {"/in/unchanged", "/in/emptied", "/out/linked"})
      if (const auto block = first_block_of(name); block && !block->is_garbage())
        return "keeps the dead bytes of " + name;
    if (const auto block = first_block_of("/out/strong");
        block && block->destined_policy() != usual_)
      return "keeps /out/strong from being converted";
    for (const std::string name : {"/in/unchanged", "/in/strong"}) {
      const metadata::FileHandle file = files_.at(name).file;
      if (previous_old_row(group_of(slot_of(file.file)).local(), metadata::key::file(file)) >=
          number_)
        return "has a copy of the row of " + name;
    }
    // The snapshot alone has the head of /in/emptied, and the tail of /in/cut.
    if (listed_bytes != kFileBytes)
      return fmt::format("is listed with {} bytes, and has {}", listed_bytes, kFileBytes);
    return "";
  }

  Step await_exact_space(metadata::SnapshotNumber number) {
    number_ = number;
    for (const Instant end = desk_.env.now() + kSpaceReturnsWithin;;) {
      co_await desk_.env.sleep(1s);
      CO_TRY(sizes, co_await nodes::exclusive_snapshot_bytes(desk_.client));
      const auto& records = log().tables().front()->local().snapshots().records;
      const auto covers = [&](const auto& other) {
        return metadata::is_at_or_below(top_, other.second.path);
      };
      if (std::ranges::any_of(records, covers))
        co_return fail(Code::kPrecondition, "another workload has a snapshot of the files");
      const std::string excess = find_excess(sizes[number]);
      if (!excess.empty() && desk_.env.now() < end) continue;
      if (!excess.empty())
        run_.violations.add(Oracle::kSpace, "the snapshot of {}/in {}", top_, excess);
      co_return Result<void>();
    }
  }

  // The SnapshotWatch demands that the export's block outlives the move.
  Step compact_beside_export() {
    CO_TRY_VOID(co_await put("/out/exported", usual_));
    CO_TRY_VOID(co_await truncate("/out/exported", kKeptBytes));
    DiscardedExport rows;
    CO_TRY_VOID(co_await desk_.client.export_namespace(rows, "space"));
    co_await desk_.env.sleep(run_.scenario.cluster.compact_after + 5s);
    co_return Result<void>();
  }

  const OperatorClients desk_;
  const RunContext& run_;
  const std::string top_;
  placement::Policy usual_;
  std::map<std::string, StoredFile> files_;
  metadata::SnapshotNumber number_ = 0;
};

}  // namespace

bool can_check_snapshot_space(const RunContext& run) {
  auto& cluster = run.simulation->cluster;
  return run.scenario.cluster.compact_after <= 5s &&
         has_snapshot_references(*run.simulation->census.log().tables().front()) &&
         std::ranges::none_of(cluster.chunk(),
                              [&](Host* host) { return cluster.is_excused(*host); });
}

Task<Result<void>> check_snapshot_space(OperatorClients desk, RunContext run, std::string top) {
  SnapshotSpaceCheck check(desk, run, std::move(top));
  co_return co_await check.run();
}

}  // namespace dogfs::sim
