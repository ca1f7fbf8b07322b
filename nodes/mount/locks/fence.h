#pragma once
// Fence: sends a mount's changes on the condition that their users still hold all their locks. A
// lock may guard any file, as a database's lock guards its journal. Owned by the FileSystem; one
// thread; any number of calls at a time, which may be cancelled.

#include <vector>

#include "nodes/mount/locks/open_file_leases.h"

namespace dogfs::mount {

class Fence {
 public:
  Fence(MountParts& parts, OpenFileLeases& claims, const LockTable& table)
      : parts_(parts), claims_(claims), table_(table) {}

  // Whether the user is fenced: one of its programs relies on a lost lock, or the mount is evicted.
  bool fences_off(uint32_t user) const { return table_.is_fenced(user); }
  // As ClusterCalls::change(). It waits for locks that are being regained. Obstacle::kClaimLost, as
  // a failure: a user is fenced, and nothing has changed.
  Task<MountResult<metadata::InodeChanged>> change(UserIds users, std::vector<InodePointer> named,
                                                   ClusterCalls::OperationFactory make,
                                                   bool persists = false);

 private:
  // The leases behind the users' locks. None is being replaced, and those that the log entry does
  // not check were renewed recently.
  Task<MountResult<OpenFileLeases::Held>> confirmed_claims(UserIds users, Instant deadline);
  size_t guards_max() const;
  void add_guards(const OpenFileLeases::Held& held, metadata::Operation& operation) const;

  MountParts& parts_;
  OpenFileLeases& claims_;
  const LockTable& table_;
};

}  // namespace dogfs::mount
