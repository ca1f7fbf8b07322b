#pragma once
// GroupIndex: this metadata group's place in the cluster (../../partition/README.md). It has the
// group's slots with their id counters, the marks of shared directories, and the open transactions.

#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// The exclusive upper limit of a slot's counters for inode and block ids.
inline constexpr uint64_t kSlotCounterEnd = uint64_t{1} << kCounterBits;

class GroupIndex {
 public:
  // Makes this the index of a cross-group view (../row_store.h), which counts all groups' rows.
  void become_overlay_of(const GroupIndex& own);

  const GroupRow& row() const { return group_; }
  bool partitioned() const { return !group_.slots.all(); }
  const std::map<TransactionId, LockRow>& locks() const { return locks_; }
  const std::set<TransactionId>& decisions() const { return decisions_; }

  // Says which groups hold the directory; null if only one metadata group does.
  const SharedDirectory* shared(InodeId directory) const;
  uint64_t shared_directories() const { return shared_directories_.size(); }
  bool any_shared_file() const { return shared_files_ > 0; }
  // Whether the names of a directory are all in its own slot, or hashed over stripes.
  bool has_names_at_home(InodeId directory) const;
  bool is_striped(InodeId directory) const;
  // The slots that may have names below the directory.
  SlotRange slots_of_tree(InodeId directory) const;

  // Whether the row counts in this group's totals. False for a copy of another group's row.
  bool counts_row(const key::Parsed& key) const;
  bool counts_name(InodeId directory, std::string_view name) const;
  bool counts_name_of(InodeId directory) const;

  SlotRow slot(Slot slot) const;
  // Whether a slot has `count` unused ids. True for the slots of other metadata groups.
  bool has_inodes(Slot slot, uint64_t count = 1) const;
  bool has_blocks(Slot slot, size_t count) const;
  // The number of block ids that were ever allocated in the slots of this metadata group.
  uint64_t blocks_given_out() const;

  // Indexes a group's row, a mark, a lock or a decision. Sign 1 adds the row, and -1 removes it.
  void account(const key::Parsed& parsed, std::string_view value, int sign);
  // Indexes (sign 1) or drops (-1) a slot's id counters. Replacing them needs only the first call.
  void account_slot(Slot slot, std::string_view value, int sign);

 private:
  bool counts_all() const { return is_overlay_ || !partitioned(); }

  GroupRow group_;
  bool is_overlay_ = false;
  std::map<Slot, SlotRow> slots_;
  std::map<InodeId, SharedDirectory> shared_directories_;
  uint64_t shared_files_ = 0;
  std::map<TransactionId, LockRow> locks_;
  std::set<TransactionId> decisions_;
};

}  // namespace dogfs::metadata
