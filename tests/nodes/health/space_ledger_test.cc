#include "nodes/health/space_ledger.h"

#include "core/base/random.h"
#include "nodes/client/client.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

ClusterStatus status_with_used_bytes(uint64_t used) {
  placement::Node server;
  server.id = NodeId(1);
  server.capacity_bytes = 100'000;
  server.used_bytes = used;
  ClusterStatus status;
  status.map.restore(server);
  return status;
}

TEST_CASE("a copy counts as live data, and as saved") {
  ClusterStatus status = status_with_used_bytes(2000);
  status.file_bytes = 2100;
  status.space = {.trash_bytes = 100, .data_bytes = 1200, .dead_bytes = 100, .shard_bytes = 1800};
  status.counters.garbage_bytes = 150;
  const SpaceLedger ledger = space_ledger(status);
  CHECK_EQ(ledger.live, 2000);
  CHECK_EQ(ledger.saved, 1000);
  CHECK_EQ(ledger.redundancy, 600);
  CHECK_EQ(ledger.waiting, 150);
  CHECK_EQ(ledger.other, 50);
  CHECK_EQ(ledger.reserve, 5000);
}

TEST_CASE("the lines of the ledger add up, even if the groups contradict each other") {
  Random random(1);
  const auto any = [&] { return random.below(10'000); };
  for (int i = 0; i < 1000; ++i) {
    ClusterStatus status = status_with_used_bytes(any());
    status.file_bytes = any();
    status.space = {any(), any(), any(), any(), any(), any(), any(), any(), any(), any(), any()};
    const SpaceLedger ledger = space_ledger(status);
    uint64_t added = 0;
    uint64_t deducted = 0;
    for (const LedgerLine& line : kLedgerLines) {
      REQUIRE_LT(ledger.*line.bytes, 100'000);
      (line.deducted ? deducted : added) += ledger.*line.bytes;
    }
    REQUIRE_EQ(added, ledger.used + deducted);
  }
}

}  // namespace
}  // namespace dogfs::nodes
