#pragma once
// Claims: keeps a claim on each file that has locks, or has been open for a while, and renews them
// by one entry for each group (core/namespace/rules/posix/README.md). A file that is opened and
// closed at once costs no entry. Owned by the FileSystem, which runs run(); one thread.

#include <functional>
#include <map>
#include <set>

#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/open_state.h"

namespace dogfs::mount {

// Whether it unlocks all that its owner has. fcntl(2) ends a range without a length at INT64_MAX.
inline bool releases_all(const metadata::FileLock& lock) {
  return lock.type == metadata::LockType::kUnlocked && lock.first == 0 && lock.last >= INT64_MAX;
}

class Claims {
 public:
  // `on_loss` must fail all changes that are not committed.
  Claims(MountParts& parts, ClusterCalls& calls, std::function<void()> on_loss)
      : parts_(parts), calls_(calls), on_loss_(std::move(on_loss)) {}

  // Gives the inode an OpenState if it has none.
  OpenState& open(const InodePointer& inode);
  // Drops the OpenState and its claim, if it has neither handles nor changes.
  void close_if_idle(const InodePointer& inode);
  const std::map<InodeId, InodePointer>& open_files() const { return open_; }

  Task<Attempt<>> claim(InodePointer inode);
  // The cluster has ended the claim, or may have. Its locks are lost.
  void lose(Inode& inode, InodeId claim);
  // A lock may guard any file, as a database's lock guards its journal. So the mount changes
  // nothing while a program believes that it has a lock which is lost.
  bool is_fenced() const { return lost_owners_ > 0; }
  // If the request releases all of its owner's locks, the owner believes in them no more.
  void give_up(Inode& inode, const metadata::FileLock& request);
  // Call it before a change. After a long pause it asks whether the claims still hold. EIO: the
  // mount is fenced.
  Task<Attempt<>> confirm();

  Task<> run();
  // Ends all claims, as far as the cluster answers.
  Task<> release_all();

 private:
  using Held = std::map<metadata::FileHandle, InodePointer>;  // by claim

  Task<> claim_quietly(InodePointer inode);
  Task<> release(metadata::FileHandle claim);
  Task<> renew_group(GroupId group, Held held);
  Task<> renew(Held held);

  MountParts& parts_;
  ClusterCalls& calls_;
  const std::function<void()> on_loss_;
  std::map<InodeId, InodePointer> open_;
  std::set<GroupId> renewing_;
  size_t lost_owners_ = 0;  // of all open files
  // Every claim was confirmed at this time or later; absent: there is no claim.
  std::optional<Instant> oldest_confirmation_;
};

}  // namespace dogfs::mount
