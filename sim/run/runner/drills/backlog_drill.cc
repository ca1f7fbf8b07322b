#include "sim/run/runner/drills/backlog_drill.h"

#include <chrono>
#include <functional>
#include <utility>

#include "nodes/client/procedures/hollow_file.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/metadata/metadata_node.h"
#include "nodes/transport/session.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {
namespace {

// A phase may visit as many rows as these allowances add up to, plus its own allowance per block.
constexpr uint64_t kIdleRowsPerSecond = 20;  // per group, including one status request
constexpr uint64_t kRowsPerBlockAndElection = 9;

constexpr uint64_t kBlocksOfHollowFile = 200;
constexpr uint64_t kBlocksPerOpenUpload = 40;
constexpr Duration kBacklogWatched = 10s;
constexpr Duration kBacklogClearedWithin = 200s;

struct BacklogShape {
  ClusterShape cluster;
  uint64_t blocks = 0;
  uint32_t groups = 1;
  uint64_t rows_per_turn = metadata::kRowsPerTurn;
};

ClusterShape with_long_waits(ClusterShape shape) {
  shape.deletion_grace = 40s;
  shape.rebuild_after = shape.lease_silence = shape.session_silence = std::chrono::hours(1);
  return shape;
}

// Delays shard reports, which would report the drill's files as lost: they have no real shards.
Cluster::Tuning backlog_tuning(uint64_t rows_per_turn) {
  return {.metadata = [rows_per_turn](nodes::MetadataNodeOptions& options) {
    options.report_every = std::chrono::hours(1);
    options.rows_per_turn = rows_per_turn;
  }};
}

class BacklogDrill {
 public:
  BacklogDrill(uint64_t seed, const BacklogShape& shape, const RunOptions& options)
      : shape_(shape),
        fixture_(seed, with_long_waits(shape.cluster), options,
                 backlog_tuning(shape.rows_per_turn)) {}

  RunResult run() {
    if (fixture_.start(5s) &&
        step("stores files", [this](OperatorClients clients) { return fill(clients); }))
      run_phases();
    return fixture_.result();
  }
  const std::vector<BackgroundCosts::Phase>& phases() const { return phases_; }

 private:
  using Work = std::function<Task<Result<void>>(OperatorClients)>;
  using Goal = std::function<bool(const metadata::Counters&)>;

  void run_phases() {
    Cluster& cluster = fixture_.cluster();
    Host& absent = *cluster.chunk().back();
    const auto for_a = [](Duration time) {
      return [time](OperatorClients clients) { return watch(clients, time); };
    };
    const auto until = [](const Goal& goal) {
      return [goal](OperatorClients clients) { return await(clients, goal); };
    };
    ++fixture_.tally()["drill_backlogs"];
    phase("blocks-are-stored", 0, for_a(kBacklogWatched));
    absent.power_off();
    phase("server-dies", 5, for_a(20s));
    phase("server-stays-dead", 0, for_a(kBacklogWatched));
    phase("tree-is-removed", 8, [this](OperatorClients clients) { return remove(clients); });
    phase("garbage-waits", 0, for_a(kBacklogWatched));
    cluster.restart(*cluster.leader());
    phase("leader-changes", 0, for_a(kBacklogWatched));
    phase("shards-are-deleted", 8 + 3 * shape_.cluster.chunk,
          until([this](const metadata::Counters& now) {
            return now.garbage_bytes * shape_.cluster.chunk <= garbage_bytes_;
          }));
    phase("orders-wait-for-server", 0, for_a(kBacklogWatched));
    absent.boot();
    phase("server-returns", 10,
          until([](const metadata::Counters& now) { return now.garbage_blocks == 0; }));
  }

  void phase(std::string_view name, uint64_t rows_per_block, const Work& work) {
    if (!fixture_.violations().empty()) return;
    RowBudgetWatch& turns = fixture_.cluster().turns();
    const Instant begun = fixture_.world().now();
    const uint64_t rows_before = turns.rows();
    turns.take_longest();
    if (!step(fmt::format("watches the phase {}", name), work)) return;
    // Allows extra rows for each election, even one just before the phase, whose work may continue.
    for (const auto& [id, group] : fixture_.watch().groups())
      for (const Instant won : group.expiry.elections())
        if (won > begun - 2s) rows_per_block += kRowsPerBlockAndElection;
    const auto seconds = static_cast<uint64_t>((fixture_.world().now() - begun) / 1s);
    const uint64_t rows = turns.rows() - rows_before;
    const uint64_t most =
        kIdleRowsPerSecond * seconds * shape_.groups + rows_per_block * shape_.blocks;
    phases_.push_back({name, rows, most, turns.take_longest(), turns.limit()});
    if (rows > most)
      fixture_.violations().add(Oracle::kBackground,
                                "with {} blocks the phase {} took {} rows; at most {} are allowed",
                                shape_.blocks, name, rows, most);
  }

  bool step(const std::string& what, const Work& work) {
    return fixture_.require_success(Oracle::kLiveness, what, work);
  }

  Task<Result<void>> fill(OperatorClients clients) const {
    if (shape_.groups > 1) {
      CO_TRY_VOID(co_await split_metadata(clients, shape_.groups));
      co_await clients.env.sleep(kBacklogWatched);
    }
    CO_TRY_VOID(co_await clients.client.make_directory("/old", false, std::nullopt));
    for (uint64_t i = 0; i < shape_.blocks / kBlocksOfHollowFile; ++i)
      CO_TRY_VOID(co_await nodes::put_hollow_file(clients.client, fmt::format("/old/{}", i),
                                                  kBlocksOfHollowFile));
    for (uint64_t i = 0; i < shape_.blocks / kBlocksPerOpenUpload; ++i)
      CO_TRY_VOID(co_await clients.client.put_parts().session.execute(
          metadata::StartUpload{.path = "/open"}));
    co_await clients.env.sleep(kBacklogWatched);
    co_return Result<void>();
  }

  Task<Result<void>> remove(OperatorClients clients) {
    CO_TRY_VOID(co_await clients.client.remove("/old", true, true));
    CO_TRY_VOID(co_await await(clients, [this](const metadata::Counters& now) {
      garbage_bytes_ = now.garbage_bytes;
      return now.blocks == 0;
    }));
    co_await clients.env.sleep(2s);
    co_return Result<void>();
  }

  static Task<Result<void>> watch(OperatorClients clients, Duration time) {
    for (const Instant end = clients.env.now() + time; clients.env.now() < end;) {
      co_await clients.client.metadata_status();
      co_await clients.env.sleep(1s);
    }
    co_return Result<void>();
  }

  static Task<Result<void>> await(OperatorClients clients, Goal goal) {
    for (const Instant end = clients.env.now() + kBacklogClearedWithin; clients.env.now() < end;) {
      const auto status = co_await clients.client.cluster_status();
      co_await clients.env.sleep(1s);
      if (status && goal(status->counters)) co_return Result<void>();
    }
    co_return fail(Code::kDeadline, "the backlog is not cleared after {} s",
                   kBacklogClearedWithin / 1s);
  }

  const BacklogShape shape_;
  DrillFixture fixture_;
  uint64_t garbage_bytes_ = 0;  // the total before any garbage was deleted
  std::vector<BackgroundCosts::Phase> phases_;
};

}  // namespace

// Lowers the servers' rows per turn, so that a small backlog behaves like a large backlog.
RunResult run_backlog_drill(uint64_t seed, const RunOptions& options) {
  Random random = Random(seed).fork("backlog drill");
  const BacklogShape shape{.cluster = generate_drill_shape(random, false),
                           .blocks = kBlocksOfHollowFile * random.between(5, 10),
                           .groups = static_cast<uint32_t>(random.between(1, 2)),
                           .rows_per_turn = 256};
  return BacklogDrill(seed, shape, options).run();
}

BackgroundCosts count_background_costs(uint64_t blocks) {
  BacklogShape shape{.cluster = {}, .blocks = blocks};
  shape.cluster.chunk = 3;
  shape.cluster.policy = "rs-2-1";
  const RunOptions options{};
  BacklogDrill drill(1, shape, options);
  RunResult result = drill.run();
  return {drill.phases(), std::move(result.violations)};
}

}  // namespace dogfs::sim
