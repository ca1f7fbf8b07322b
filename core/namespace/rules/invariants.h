#pragma once
// The invariants of the metadata, which hold at every applied index. Checked by a full scan: for
// tests, the simulator and imports.

#include <cstdint>
#include <memory>

#include "core/base/error.h"

namespace dogfs::metadata {

class Tables;

// kCorrupt with the first violation found:
// - every directory is reached exactly once, from the root or from a tree being removed, and knows
//   its parent; every name leads to a row;
// - every file has exactly one name, or is an open upload, or is named by the outbox;
// - every block is referred to by exactly one extent, or by exactly its listed referrers, or is
//   garbage that the outbox names; extents are contiguous and, once published, are in blocks sealed
//   at min_shards or more (k, if older than the last import or recovery);
// - every directory's usage total equals the result of a walk;
// - no two shards of a block are on one server;
// - ids are below the counters of their slot;
// - derived counters and sets agree with the rows; sessions count their results.
Result<> check_invariants(const Tables& tables);

// Checks, in steps, the invariants that imported rows can break. A step reads at most
// limits::kImportRowsMax rows, or checks one property of all rows read. If the rows do not change
// between steps, each step is deterministic on every replica. Owned by Tables during the check; it
// holds all rows, decoded.
class ImportCheck {
 public:
  ImportCheck();
  ~ImportCheck();
  ImportCheck(const ImportCheck&) = delete;
  ImportCheck& operator=(const ImportCheck&) = delete;

  // Returns false when the check is complete and has passed. Fails with kCorrupt, without
  // advancing, if an invariant is broken or the number of rows is not `rows_expected`.
  Result<bool> step(const Tables& tables, uint64_t rows_expected);
  uint64_t steps() const { return steps_; }  // steps taken so far

 private:
  Result<> read_some(const Tables& tables, uint64_t rows_expected);
  struct Parts;
  std::unique_ptr<Parts> parts_;
  uint64_t steps_ = 0;
};

}  // namespace dogfs::metadata
