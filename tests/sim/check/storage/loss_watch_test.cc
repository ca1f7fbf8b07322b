// Tests the oracle of lost blocks, on hand-made scans of the disks.
#include "sim/check/storage/loss_watch.h"

#include <cstdint>

#include "tests/sim/check/forged_file.h"
#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE_FIXTURE(ForgedFile, "a block is lost from when too few of its shards are intact") {
  LossWatch watch;
  const auto look = [&](Duration when, NodeId third_holder, uint32_t spoiled) {
    const StoredBlockShards found{
        .needed = 2, .holders = {NodeId(1), NodeId(2), third_holder}, .spoiled = spoiled};
    watch.look({{block, found}}, Instant(when));
    Violations violations;
    watch.find_violations(violations);
    return violations;
  };
  CHECK(look(1s, NodeId(3), 1).empty());
  check_sole_report(look(2s, NodeId(), 1), Oracle::kDurability, "1, and it needs 2");
  check_sole_report(look(3s, NodeId(), 2), Oracle::kDurability, "0, and it needs 2");
  CHECK(watch.lost_at(state, "/d/f") == Instant(2s));
  CHECK(look(4s, NodeId(), 0).empty());
  CHECK_FALSE(watch.lost_at(state, "/d/f").has_value());
}

}  // namespace
}  // namespace dogfs::sim
