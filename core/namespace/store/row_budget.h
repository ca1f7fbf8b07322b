#pragma once
// RowBudget: how many rows a piece of background work may visit before it lets other work run. The
// tree counts each lookup and each step of a cursor by itself (BTree::count_reads). Only entries of
// sets and queues in memory need spend().
//
// A budget must not span a co_await, since the tree also counts the reads of other tasks.

#include <cstdint>

namespace dogfs::metadata {

inline constexpr uint64_t kRowsPerTurn = 4096;

// The number of rows that a server has read.
struct RowCounts {
  uint64_t all = 0;
  uint64_t applying = 0;  // the part that was read while applying log entries
};

class RowBudget {
 public:
  // `counter` is the B-tree's count of reads, and must outlive the budget.
  RowBudget(uint64_t& counter, uint64_t rows) : counter_(&counter), end_(counter + rows) {}

  bool left() const { return *counter_ < end_; }
  void spend(uint64_t rows = 1) { *counter_ += rows; }
  void end() { end_ = 0; }

 private:
  uint64_t* counter_;
  uint64_t end_;
};

}  // namespace dogfs::metadata
