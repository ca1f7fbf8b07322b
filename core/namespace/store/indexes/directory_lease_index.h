#pragma once
// DirectoryLeaseIndex: the mounts that hold leases on this group's directories, and the rows of
// those leases (rules/leases/README.md). The rows belong to the group, and never move to another.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// The first members are those of GrantDirectoryLease.
struct LeaseHolderRow {
  uint64_t token = 0;
  uint64_t mount = 0;
  bool is_user = false;
  Appended<LogIndex> suspended_by = {};  // 0: leaders may renew the holder

  auto fields(this auto& self) {
    return std::tie(self.token, self.mount, self.is_user, self.suspended_by);
  }
};

struct DirectoryLeaseRow {
  bool is_leased = false;
  bool is_ancestor = false;       // the holder has, or had, a lease below the directory
  Appended<bool> is_untold = {};  // the lease has ended, and its idle holder does not know yet

  bool is_empty() const { return !is_leased && !is_ancestor && !is_untold.value; }
  auto fields(this auto& self) {
    return std::tie(self.is_leased, self.is_ancestor, self.is_untold);
  }
};

namespace key {
// Directory 0 gives the key of the holder's own row.
std::string directory_lease(GroupId group, Epoch holder, InodeId directory);
}  // namespace key

Result<> check_lease_row(const key::Parsed& key, std::string_view value);

class DirectoryLeaseIndex {
 public:
  struct HeldRows {
    std::set<InodeId> directories;
    std::set<InodeId> untold;
    uint64_t leased = 0;
  };

  // A holder is named by its epoch: the index of the log entry that granted its first lease.
  const std::map<Epoch, LeaseHolderRow>& holders() const { return holders_; }
  // 0 if no holder has the token.
  Epoch holder_of(uint64_t token) const;
  // The defaults if there is no such row, or its holder has ended.
  DirectoryLeaseRow row(Epoch holder, InodeId directory) const;
  // The next three methods include the rows of ended holders.
  const std::map<Epoch, DirectoryLeaseRow>& rows_on(InodeId directory) const;
  const HeldRows& rows_of(Epoch holder) const;
  size_t row_count() const { return row_count_; }
  // An ended holder that still has rows, or 0.
  Epoch next_to_erase() const;

  void account(const key::Parsed& parsed, std::string_view value, int sign);

 private:
  std::map<Epoch, LeaseHolderRow> holders_;
  std::map<uint64_t, Epoch> by_token_;
  std::map<InodeId, std::map<Epoch, DirectoryLeaseRow>> by_directory_;
  std::map<Epoch, HeldRows> by_holder_;
  uint64_t row_count_ = 0;
};

}  // namespace dogfs::metadata
