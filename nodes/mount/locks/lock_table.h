#pragma once
// LockTable: the locks of a mount's programs, and the users who are fenced because a lock is lost
// (README.md). It keeps its holders in the Handover, and begins with those of a crashed worker,
// whose locks are lost. Owned by the FileSystem; one thread.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "nodes/mount/handover.h"

namespace dogfs::mount {

using UserIds = std::set<uint32_t>;

// The locks of one lock owner in one file. Their lease ids are not set.
struct LockHolder {
  LockRecord record;
  uint32_t slot = 0;
  Instant since = {};
  std::vector<metadata::FileLock> believed = {};  // the locks that the program thinks it holds
  std::vector<metadata::FileLock> granted = {};   // the locks in the cluster, where unlocks lag
  bool is_lost = false;   // stays set until the program has unlocked all ranges
  uint32_t requests = 0;  // lock requests in progress

  UserIds users() const { return {record.users.begin(), record.users.end()}; }
  bool is_of(const UserIds& users) const {
    return users.contains(record.users[0]) || users.contains(record.users[1]);
  }
};
using HolderPointer = std::shared_ptr<LockHolder>;

class LockTable {
 public:
  explicit LockTable(Handover& handover);

  // Null if the lock's owner has no locks in the file.
  HolderPointer find(InodeId file, const metadata::FileLock& lock) const;
  // Finds or creates the lock owner's entry. Returns null if the table is full.
  HolderPointer find_or_add(const LockRecord& record, Instant now);
  std::vector<HolderPointer> holders_of(InodeId file) const;
  // The files in which the cluster has granted locks to these users.
  std::set<InodeId> locked_files(const UserIds& users) const;
  // Call it after each change of a holder. It drops a holder without locks and requests.
  void save(const HolderPointer& holder);
  // Records that the program now regards this lock or unlock as done.
  void record_lock_as_held(const HolderPointer& holder, const metadata::FileLock& lock);

  void lose(const HolderPointer& holder);
  bool is_fenced(uint32_t user) const;
  // Counts the locks that these users have lost, so it also reveals a fence that has since ended.
  uint64_t losses(const UserIds& users) const;

  // The leases under which the crashed worker had locks.
  const std::set<metadata::FileHandle>& inherited_claims() const { return inherited_claims_; }

 private:
  using Key = std::tuple<InodeId, uint64_t, bool>;
  static Key key_of(const LockRecord& record) {
    return {record.file.file, record.span.owner, record.span.whole};
  }

  Handover& handover_;
  std::map<Key, HolderPointer> holders_;
  std::map<Key, UserIds> fenced_;
  std::map<uint32_t, uint64_t> losses_;
  std::set<metadata::FileHandle> inherited_claims_;
};

}  // namespace dogfs::mount
