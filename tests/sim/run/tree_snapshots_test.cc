// Tree snapshots on the real servers in the simulator: their cost, open files, and lost leaders.
// DOGFS_TEST_FILES sets the size of the large tree.

#include "nodes/client/snapshots/tree_snapshots.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/nursery.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/conversions.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/appender.h"
#include "nodes/transport/session.h"
#include "sim/run/runner/costs/cost_meter.h"
#include "sim/run/runner/costs/everyday_work.h"
#include "sim/run/runner/drills/drill_fixture.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

using SnapshotStep = Task<Result<void>>;

class SnapshotStage {
 public:
  SnapshotStage() : fixture_(1, shape(), options_) {
    meter_.attach(fixture_.cluster(), fixture_.watch());
    fixture_.cluster().start();
    fixture_.world().run_for(5s);
    run(split_into_four);
  }

  void run(std::function<SnapshotStep(OperatorClients)> work) {
    const bool done = fixture_.require_success(Oracle::kTreeSnapshot, "works", std::move(work));
    REQUIRE_MESSAGE(done, describe(fixture_.violations().kept().front()));
  }

  static SnapshotStep put_empty(CostContext bench, uint32_t number) {
    const metadata::PutInline put{.path = fmt::format("/tree/{}", number)};
    CO_TRY_VOID(co_await bench.client.put_parts().session.execute(put));
    co_return Result<void>();
  }

  struct Cost {
    uint64_t entries = 0;
    Duration longest_write{};
  };
  SnapshotStep measure(OperatorClients clients, Cost& cost) {
    CO_TRY_VOID(co_await clients.client.make_directory("/tree", true, {}));  // opens the session
    co_await clients.env.sleep(2s);
    const uint64_t before = meter_.counts().entries;
    CO_TRY_VOID(co_await take(clients));
    cost.entries = meter_.counts().entries - before;
    Result<void> outcome;
    bool taking = true;
    co_await nursery(clients.env, [&](Nursery& children) {
      for (int i = 0; i < 4; ++i) children.spawn(keep_writing(clients, i, &taking, cost));
      children.spawn(take_five(clients, taking, outcome));
      return children.join();
    });
    CO_TRY_VOID(outcome);
    co_return co_await delete_all(clients);
  }

  static SnapshotStep delete_all(OperatorClients clients) {
    CO_TRY(all, co_await nodes::list_tree_snapshots(clients.client));
    for (const auto& snapshot : all)
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients.client, snapshot.number));
    co_await clients.env.sleep(5s);
    CO_TRY(status, co_await clients.client.cluster_status());
    CHECK_EQ(status.counters.old_rows + status.counters.held_bytes, 0);
    co_return Result<void>();
  }

  // Requests a snapshot, and kills the root group's leader `after` that request.
  SnapshotStep take_and_lose_leader(OperatorClients clients, Duration after) {
    CO_TRY_VOID(co_await clients.client.make_directory("/tree", true, {}));
    fixture_.world().after(after,
                           [this] { fixture_.cluster().restart(*fixture_.cluster().leader()); });
    CO_TRY(made, co_await take(clients));
    CO_TRY(all, co_await nodes::list_tree_snapshots(clients.client));
    CHECK_EQ(all.size(), 1);
    const auto past = clients.client.at_snapshot(made.number);
    CO_TRY(sum, co_await past->use("/tree"));
    CHECK_EQ(sum.use.use.entries, 10);
    co_return co_await delete_all(clients);
  }

 private:
  static ClusterShape shape() {
    ClusterShape shape;
    shape.chunk = 3;
    shape.policy = "rs-2-1";
    return shape;
  }

  static SnapshotStep split_into_four(OperatorClients clients) {
    nodes::GroupsChange change;
    change.action = nodes::GroupsChange::Action::kSplit;
    change.into = 4;
    CO_TRY_VOID(
        co_await nodes::split_groups(clients.env, clients.admin, change, [](const auto&) {}));
    co_await clients.env.sleep(15s);
    CO_TRY_VOID(co_await clients.client.make_directory("/tree", false, {}));
    co_return co_await repeat({clients.env, clients.client, 1}, put_empty, {0, 10, 10});
  }

  Task<Result<metadata::TreeSnapshotCreated>> take(OperatorClients clients) {
    return nodes::create_tree_snapshot(clients.client, {"/tree", std::to_string(++names_)});
  }

  Task<> take_five(OperatorClients clients, bool& taking, Result<void>& outcome) {
    for (int i = 0; i < 5; ++i) {
      co_await clients.env.sleep(50ms);
      if (const auto made = co_await take(clients); !made) outcome = fail(made.error());
    }
    taking = false;
  }

  // Measures puts and renames while `*taking` is set. Most renames are cross-group transactions.
  static Task<> keep_writing(OperatorClients clients, int writer, const bool* taking, Cost& cost) {
    for (int i = 0; *taking; ++i) {
      const std::string path = fmt::format("/tree/writer-{}-{}", writer, i / 2);
      metadata::Operation write = metadata::PutInline{.path = path};
      if (i % 2 == 1) write = metadata::Rename{path, path + "-renamed"};
      const Instant begun = clients.env.now();
      const auto written = co_await clients.client.put_parts().session.execute(write);
      CHECK(written.has_value());
      cost.longest_write = std::max(cost.longest_write, clients.env.now() - begun);
    }
  }

  CostMeter meter_;
  const RunOptions options_{};
  DrillFixture fixture_;
  int names_ = 0;
};

SnapshotStep snapshot_open_files(OperatorClients clients) {
  std::vector<std::unique_ptr<nodes::Appender>> files;
  for (const char* path : {"/tree/a", "/tree/b", "/tree/removed"}) {
    CO_TRY(file, co_await clients.client.open_append(path, {}));
    CO_TRY_VOID(co_await file->append(Buffer::copy("before")));
    files.push_back(std::move(file));
  }
  CO_TRY_VOID(co_await clients.client.remove("/tree/removed", false));
  CO_TRY(made, co_await nodes::create_tree_snapshot(clients.client, {"/tree", "open"}));
  CHECK_EQ(made.unsealed_files, 0);
  CO_TRY_VOID(co_await files[0]->append(Buffer::copy("after")));
  CO_TRY_VOID(co_await clients.client.remove("/tree/b", false));
  co_await clients.env.sleep(30s);
  const auto past = clients.client.at_snapshot(made.number);
  for (const char* path : {"/tree/a", "/tree/b"}) {
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await past->get(path, sink, {}));
    CHECK_EQ(sink.bytes, "before");
  }
  const auto removed = co_await past->stat("/tree/removed");
  CHECK_FALSE(removed.has_value());
  co_return co_await SnapshotStage::delete_all(clients);
}

SnapshotStep convert_file_that_left_its_snapshot(OperatorClients clients) {
  const placement::Policy strong = *placement::Policy::parse("rep-3");
  CO_TRY_VOID(co_await clients.client.make_directory("/tree/strong", false, strong));
  nodes::MemorySource source(std::string(200'000, 'x'));
  CO_TRY_VOID(co_await clients.client.put("/tree/strong/file", source, {}));
  CO_TRY_VOID(co_await nodes::create_tree_snapshot(clients.client, {"/tree", "strong"}));
  CO_TRY_VOID(co_await clients.client.rename("/tree/strong/file", "/tree/file"));
  CO_TRY_VOID(co_await procedures::convert_tree(clients.client, "/tree"));
  co_await clients.env.sleep(40s);
  CO_TRY(status, co_await clients.client.cluster_status());
  CHECK_EQ(status.counters.conversions + status.counters.converting_blocks, 0);
  co_return Result<void>();
}

}  // namespace

TEST_CASE_FIXTURE(SnapshotStage, "a conversion ends although a file and its snapshot disagree") {
  run(convert_file_that_left_its_snapshot);
}

TEST_CASE_FIXTURE(SnapshotStage, "a tree snapshot costs the same at any size") {
  const char* wanted = std::getenv("DOGFS_TEST_FILES");  // NOLINT(concurrency-mt-unsafe)
  const auto files = static_cast<uint32_t>(wanted != nullptr ? std::stoul(wanted) : 2000);
  Cost small, large;
  run([&](OperatorClients clients) { return measure(clients, small); });
  run([&](OperatorClients clients) {
    return repeat({clients.env, clients.client, 1}, put_empty, {0, files, 500});
  });
  run([&](OperatorClients clients) { return measure(clients, large); });
  if (wanted != nullptr)
    MESSAGE(fmt::format("10 files: {} entries, longest write {} ms; {} files: {} entries, {} ms",
                        small.entries, to_ms(small.longest_write), files, large.entries,
                        to_ms(large.longest_write)));
  CHECK_EQ(small.entries, 4 + 1);
  CHECK_EQ(large.entries, small.entries);
  CHECK_LT(to_ms(std::max(small.longest_write, large.longest_write)), 100);
}

TEST_CASE_FIXTURE(SnapshotStage, "a tree snapshot whose leader dies is made once, and whole") {
  for (const Duration after : {2ms, 5ms, 8ms, 12ms, 16ms})
    run([&](OperatorClients clients) { return take_and_lose_leader(clients, after); });
}

TEST_CASE_FIXTURE(SnapshotStage, "a tree snapshot has the open files, with fixed lengths") {
  run(snapshot_open_files);
}

}  // namespace dogfs::sim
