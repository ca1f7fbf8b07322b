#include "nodes/mount/merge_budget.h"

#include "tests/doctest.h"

namespace dogfs::mount {
namespace {

TEST_CASE("the shortest crowded ranges are merged first, and in the order of their offsets") {
  constexpr uint64_t kMiB = limits::kMiB;
  MergeBudget budget;
  const auto chosen =
      budget.spend({{0, 3 * kMiB}, {4 * kMiB, 2 * kMiB}, {8 * kMiB, 4 * kMiB}, {16 * kMiB, kMiB}});
  REQUIRE_EQ(chosen.size(), 3);
  CHECK_EQ(chosen[0].offset, 0);
  CHECK_EQ(chosen[1].offset, 4 * kMiB);
  CHECK_EQ(chosen[2].offset, 16 * kMiB);
  CHECK(budget.spend({{0, 1}}).empty());
}

TEST_CASE("merged bytes follow the written ranges, however long the mount has saved") {
  constexpr int64_t kWrites = 10'000;
  MergeBudget budget;
  budget.earn(1'000'000);
  int64_t merged = 0;
  for (int64_t write = 0; write < kWrites; ++write) {
    budget.earn(1);
    for (const metadata::FileRange range : budget.spend({{0, limits::kMiB}}))
      merged += static_cast<int64_t>(range.length);
  }
  CHECK_GE(merged, kWrites * MergeBudget::kBytesPerRange);
  CHECK_LE(merged, kWrites * MergeBudget::kBytesPerRange + 2 * MergeBudget::kSavedBytesMax);
}

}  // namespace
}  // namespace dogfs::mount
