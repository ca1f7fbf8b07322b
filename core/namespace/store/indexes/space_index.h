#pragma once
// SpaceIndex: the counts and byte totals over all rows, for reports of status and space usage. A
// row that several metadata groups hold counts only in the group that owns it.

#include <cstdint>
#include <string_view>

#include "core/namespace/api/queries.h"
#include "core/namespace/api/space_counts.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/indexes/group_index.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class SpaceIndex {
 public:
  const Counters& counters() const { return counters_; }
  // The byte totals, without those that LocalRows::space() takes from other indexes.
  const SpaceCounts& counts() const { return counts_; }
  // The size of the keys and values, copies of other metadata groups' rows included.
  uint64_t row_bytes() const { return row_bytes_; }

  void account(const key::Parsed& parsed, std::string_view value, int sign,
               const GroupIndex& groups);
  static Counters recount_counters(const BTreeView& rows, const GroupIndex& groups);
  static SpaceCounts recount_space(const BTreeView& rows, const GroupIndex& groups);
  // Recounts after a restore, in which rows may arrive before the row with the group's slots.
  void rebuild(const BTreeView& rows, const GroupIndex& groups);

 private:
  Counters counters_;
  SpaceCounts counts_;
  uint64_t row_bytes_ = 0;
};

}  // namespace dogfs::metadata
