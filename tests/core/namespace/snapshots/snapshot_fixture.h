#pragma once
// SnapshotFixture: metadata groups, with methods that do their leaders' work on tree snapshots.
// Each call ends before the next begins, and fails the test case if a step is refused.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/namespace/snapshots/snapshot_view.h"

#include "tests/core/namespace/groups/groups_fixture.h"

namespace dogfs::metadata {

class SnapshotFixture : public virtual GroupsFixture {
 public:
  SnapshotNumber take(const std::string& path, SnapshotOrigin origin = SnapshotOrigin::kManual);
  void drop(SnapshotNumber number);
  // Deletes the old row versions, and frees the blocks, that no snapshot needs any more.
  void tidy_up();
  // Stores how snapshots use each block, and allows or defers the weakening of marked blocks.
  void count_blocks();
  SnapshotUse use_of_block(const Tables& own, BlockId block);
  // Runs a query on a snapshot, starting at the group `first_asked`.
  QueryResponse read_at(SnapshotNumber number, const Query& query);
  // Returns the changes from all pages of the query.
  std::vector<SnapshotChange> changes(SnapshotNumber from, SnapshotChangesQuery query);
  Response copy_out(SnapshotNumber number, const std::string& from, const std::string& to);
  uint64_t total(uint64_t Counters::* counter) const;

  uint64_t budget = 20;  // a small row budget, so that fetches and pages end early
  uint64_t rows_read = 0;
  uint64_t fetches = 0;

 private:
  Result<> run_read(GroupId group, const std::function<Result<>(SnapshotSource&)>& read);
  Result<> run_view(GroupId group, SnapshotNumber number,
                    const std::function<void(SnapshotView&)>& read);
  RowBudget budget_of(GroupId group);
};

}  // namespace dogfs::metadata
