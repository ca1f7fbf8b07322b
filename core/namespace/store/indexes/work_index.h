#pragma once
// WorkIndex: the removals and append blocks that wait for the leader's background loops, so that
// the loops find their work without a scan.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class WorkIndex {
 public:
  // The keys of the queue entries for removed files and trees that are not freed yet.
  const std::set<std::string>& removals() const { return removals_; }
  // The number of garbage blocks queued for deletion in each slot that has any.
  const std::map<Slot, uint64_t>& garbage_slots() const { return garbage_slots_; }
  // Directories in removal, which have no parent any more.
  const std::set<InodeId>& detached() const { return detached_; }
  // Blocks in use that have append logs, open or not.
  const std::set<BlockId>& appends() const { return appends_; }
  // Blocks in use whose obsolete generations await deletion.
  const std::set<BlockId>& formers() const { return formers_; }

  void account(InodeId directory, const DirectoryRow& row, int sign);
  void account_block(BlockId block, std::string_view value, int sign);
  void account_outbox(const key::Parsed& parsed, int sign);

 private:
  std::set<std::string> removals_;
  std::map<Slot, uint64_t> garbage_slots_;
  std::set<InodeId> detached_;
  std::set<BlockId> appends_;
  std::set<BlockId> formers_;
};

}  // namespace dogfs::metadata
