// Tests a metadata server whose memory fills up and is freed again (drill.h).
#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/namespace/store/tables.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/conversions.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/health/memory.h"
#include "nodes/metadata/metadata_node.h"
#include "nodes/metadata/state/memory_gauge.h"
#include "nodes/transport/session.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kDrilledMemoryBytes = 192 * limits::kKiB;
constexpr size_t kDrilledFileBytes = 4000;
constexpr size_t kFilesBeyondMemory = kDrilledMemoryBytes / kDrilledFileBytes + 5;
constexpr Duration kBetweenGrowth = 25ms;

ClusterShape generate_memory_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.metadata = 3;
  shape.inline_bytes = limits::kInlineBytesDefault;
  return shape;
}

Cluster::Tuning one_small_server(uint64_t number) {
  return {.metadata = [number](nodes::MetadataNodeOptions& options) {
    options.memory_limit_bytes =
        kDrilledMemoryBytes * (options.raft.node.value == number ? 1 : 100);
  }};
}

class MemoryDrill {
 public:
  MemoryDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("memory drill")),
        fixture_(seed, generate_memory_shape(random_, secure), options,
                 one_small_server(Random(seed).fork("small server").between(1, 3))),
        census_(fixture_.cluster(), fixture_.watch(), fixture_.violations()) {}

  RunResult run() {
    if (fixture_.start(3s) && step("changes inline files", &MemoryDrill::change_inline_files) &&
        step("stores tiny files", &MemoryDrill::store_tiny_files) &&
        step("fills the memory", &MemoryDrill::fill) &&
        step("changes files beside a snapshot", &MemoryDrill::change_while_full) &&
        step("starts a conversion", &MemoryDrill::convert_while_full) && fixture_.read_everything())
      step("frees the memory", &MemoryDrill::free_memory);
    return fixture_.result();
  }

 private:
  bool step(std::string_view what, Task<Result<void>> (MemoryDrill::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kMemoryBudget, what, std::bind_front(work, this));
  }

  Result<void> check_within_limit() {
    const uint64_t bytes = census_.state().tables().local().row_bytes();
    if (bytes <= kDrilledMemoryBytes) return {};
    return fail(Code::kTooLarge, "the rows take {} of {} bytes", bytes, kDrilledMemoryBytes);
  }

  Task<Result<void>> change_mode(OperatorClients clients, std::string path) {
    co_await clients.env.sleep(kBetweenGrowth);
    const metadata::SetAttributes change{.path = path, .mode = ++mode_};
    CO_TRY_VOID(co_await clients.client.put_parts().session.execute(change));
    co_return Result<void>();
  }

  Task<Result<metadata::SnapshotNumber>> take_snapshot(OperatorClients clients) {
    CO_TRY(taken, co_await nodes::create_tree_snapshot(
                      clients.client, {.path = "/", .name = fmt::format("mode-{:o}", mode_)}));
    co_return taken.number;
  }

  // The snapshots show more bytes than fit in the memory, but the bytes never change.
  Task<Result<void>> change_inline_files(OperatorClients clients) {
    constexpr size_t kFiles = 5;
    for (size_t i = 0; i < kFiles; ++i)
      CO_TRY_VOID(co_await fixture_.put(clients, fmt::format("/changed-{}", i), kDrilledFileBytes));
    std::vector<metadata::SnapshotNumber> snapshots;
    while (snapshots.size() * kFiles < kFilesBeyondMemory) {
      CO_TRY(number, co_await take_snapshot(clients));
      snapshots.push_back(number);
      for (size_t i = 0; i < kFiles; ++i)
        CO_TRY_VOID(co_await change_mode(clients, fmt::format("/changed-{}", i)));
    }
    CO_TRY_VOID(check_within_limit());
    for (size_t i = 0; i < kFiles; ++i)
      CO_TRY_VOID(co_await fixture_.remove(clients, fmt::format("/changed-{}", i)));
    for (const metadata::SnapshotNumber number : snapshots)
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients.client, number));
    co_return Result<void>();
  }

  // Each old row has a copy of its file's labels, so these changes may be refused.
  Task<Result<void>> change_while_full(OperatorClients clients) {
    CO_TRY(snapshot, co_await take_snapshot(clients));
    for (size_t file = 1; file <= puts_; ++file) {
      const std::string path = fmt::format("/labelled/{}", file);
      const auto changed =
          co_await (random_.chance(1, 2) ? change_mode(clients, path) : rename(clients, path));
      if (!changed && !changed.error().is(Code::kNoSpace) && !changed.error().is(Code::kNotFound))
        co_return changed;
    }
    CO_TRY_VOID(check_within_limit());
    CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients.client, snapshot));
    co_await clients.env.sleep(3s);
    co_return Result<void>();
  }

  static Task<Result<void>> rename(OperatorClients clients, std::string path) {
    co_await clients.env.sleep(kBetweenGrowth);
    CO_TRY_VOID(co_await clients.client.rename(path, path + "-renamed"));
    co_return Result<void>();
  }

  // Stores more inline files than fit in the metadata server's memory. No put may be refused.
  Task<Result<void>> store_tiny_files(OperatorClients clients) {
    if (random_.chance(1, 3)) {
      CO_TRY_VOID(co_await split_metadata(clients, 2));
      co_await clients.env.sleep(2s);
    }
    CO_TRY_VOID(co_await clients.client.make_directory("/labelled", false, std::nullopt));
    for (size_t i = 0; i < kFilesBeyondMemory; ++i) {
      CO_TRY_VOID(co_await fixture_.put(clients, fmt::format("/tiny-{}", i), kDrilledFileBytes));
      co_await clients.env.sleep(kBetweenGrowth);
    }
    co_return check_within_limit();
  }

  // Unlike inline data, a file's labels cannot be moved out of memory.
  Task<Result<void>> add_labelled_file(OperatorClients clients) {
    co_await clients.env.sleep(kBetweenGrowth);
    nodes::MemorySource nothing{std::string()};
    nodes::PutOptions options;
    options.attributes.labels = {
        {metadata::LabelKind::kXattr, "user.note", std::string(kDrilledFileBytes, 'n')}};
    CO_TRY_VOID(
        co_await clients.client.put(fmt::format("/labelled/{}", ++puts_), nothing, options));
    co_return Result<void>();
  }

  // Adds files until three puts in a row are refused, since evicting inline files frees memory.
  Task<Result<void>> fill(OperatorClients clients) {
    for (int refusals = 0; refusals < 3 && puts_ < 2 * kFilesBeyondMemory;) {
      const auto added = co_await add_labelled_file(clients);
      if (!added && !added.error().is(Code::kNoSpace)) co_return added;
      refusals = added ? 0 : refusals + 1;
      if (!added) co_await clients.env.sleep(3s);
    }
    CO_TRY_VOID(check_within_limit());
    CO_TRY(view, co_await clients.admin.view());
    if (!nodes::memory_finding(view)) co_return fail(Code::kInvalid, "the status does not warn");
    ++fixture_.tally()["drill_memories_filled"];
    co_return Result<void>();
  }

  bool do_rows_fill_memory() {
    return nodes::MemoryGauge::bytes_of(census_.state().tables()) >
           kDrilledMemoryBytes * (limits::kMemoryFullPercent + 1) / 100;
  }
  bool has_converted_files() {
    return std::ranges::any_of(fixture_.commands(), [](const CommittedCommand& committed) {
      return std::holds_alternative<metadata::ConvertFiles>(committed.command.operation);
    });
  }

  // Longer names first take the rows so far that no shortening of a log ends the shortage.
  Task<Result<void>> convert_while_full(OperatorClients clients) {
    for (size_t i = 0; i < kFilesBeyondMemory && !do_rows_fill_memory(); ++i) {
      auto file = fixture_.files().extract(fmt::format("/tiny-{}", i));
      const std::string longer = file.key() + std::string(200, 'x');
      CO_TRY_VOID(co_await clients.client.rename(file.key(), longer));
      fixture_.files()[longer] = std::move(file.mapped());
    }
    co_await clients.env.sleep(1s);
    metadata::SetLayout change;
    change.path = "/";
    CO_TRY(policy, placement::Policy::parse("rep-1"));
    change.layout.policy = policy;
    CO_TRY_VOID(co_await clients.client.set_layout(change));
    CO_TRY_VOID(co_await procedures::convert_tree(clients.client, "/"));
    for (int looks = 0; looks < 100 && do_rows_fill_memory(); ++looks) {
      if (has_converted_files())
        co_return fail(Code::kTooLarge, "the leader converts files while the memory is full");
      co_await clients.env.sleep(kBetweenGrowth);
    }
    co_return Result<void>();
  }

  Task<Result<void>> free_memory(OperatorClients clients) {
    CO_TRY_VOID(co_await clients.client.remove("/labelled", true, true));
    // The longer names still take memory, so some of the inline files go too.
    for (const auto& [path, bytes] : fixture_.files())
      if (path.starts_with("/tiny-1"))
        CO_TRY_VOID(co_await clients.client.remove(path, false, true));
    co_await clients.env.sleep(5s);
    CO_TRY_VOID(co_await clients.client.make_directory("/labelled", false, std::nullopt));
    for (int files = 0; files < 5; ++files) CO_TRY_VOID(co_await add_labelled_file(clients));
    for (int seconds = 0; seconds < 60; ++seconds) {
      CO_TRY(listing, co_await procedures::list_conversions(clients.client));
      if (listing.conversions.empty()) co_return Result<void>();
      co_await clients.env.sleep(1s);
    }
    co_return fail(Code::kUnavailable, "the conversion does not go on, although memory is free");
  }

  Random random_;
  DrillFixture fixture_;
  CensusTaker census_;  // provides the merged state of all groups
  size_t puts_ = 0;
  uint16_t mode_ = 0600;  // rises with each change
};

}  // namespace

RunResult run_memory_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return MemoryDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
