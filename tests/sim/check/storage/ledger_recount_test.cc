// Tests the recount of the figures of `dogfs df`, against forged figures.
#include "sim/check/storage/ledger_recount.h"

#include <utility>

#include "tests/sim/check/forged_file.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE_FIXTURE(ForgedFile, "each figure of the ledger that differs from a recount is named") {
  using Counts = metadata::SpaceCounts;
  const LedgerRecount recount = recount_ledger(tables());
  CHECK_EQ(recount.needed_bytes, kLength * 6 / 4);
  CHECK_EQ(find_miscount(recount, tables().local().space()), "");
  for (const auto& [figure, words] : {std::pair(&Counts::version_bytes, "of noncurrent versions"),
                                      {&Counts::trash_bytes, "of the trash"},
                                      {&Counts::part_bytes, "of multipart uploads"},
                                      {&Counts::snapshot_bytes, "of snapshots"},
                                      {&Counts::dead_bytes, "of dead ranges"},
                                      {&Counts::data_bytes, "of blocks"},
                                      {&Counts::shard_bytes, "of shards"}}) {
    Counts told = tables().local().space();
    ++(told.*figure);
    CHECK(find_miscount(recount, told).contains(words));
  }
}

}  // namespace
}  // namespace dogfs::sim
