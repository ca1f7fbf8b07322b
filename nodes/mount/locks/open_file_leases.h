#pragma once
// OpenFileLeases: keeps a lease on each file that has locks, or has been open for a while, and
// renews them by one entry for each group (core/namespace/rules/posix/README.md). A file that is
// opened and closed at once costs no entry. Owned by the FileSystem, which runs run(); one thread.

#include <functional>
#include <map>
#include <set>

#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/locks/lock_table.h"
#include "nodes/mount/open_state.h"

namespace dogfs::mount {

class OpenFileLeases {
 public:
  // `on_loss` must fail the changes of the holder's users that are not committed.
  using LossHandler = std::function<void(const LockHolder&)>;
  OpenFileLeases(MountParts& parts, ClusterCalls& calls, LockTable& table, LossHandler on_loss)
      : parts_(parts), calls_(calls), table_(table), on_loss_(std::move(on_loss)) {}

  // Returns the inode's OpenState, which it creates if needed.
  OpenState& open(const InodePointer& inode);
  // Drops the OpenState and its lease, if it has neither handles nor changes.
  void close_if_idle(const InodePointer& inode);
  const std::map<InodeId, InodePointer>& open_files() const { return open_; }

  Task<MountResult<>> claim(InodePointer inode);
  // Call when the lease has ended, or a request under it has an unknown outcome. In the background,
  // its locks are regained under a new lease, or are lost.
  void replace(const InodePointer& inode, InodeId claim);
  // Ends when the file has no locks left to regain. kUnavailable at the deadline.
  Task<MountResult<>> await_replaced(InodePointer inode, Instant deadline);
  bool can_regain() const;
  // Whether the file's lease has gone unrenewed for so long that it may expire at any moment.
  bool is_overdue(const OpenState& state) const;
  using Held = std::map<metadata::FileHandle, InodePointer>;  // keyed by lease
  Task<MountResult<>> renew(Held held);

  // Like ClusterCalls::change(), but also notices if an administrator has evicted this mount.
  Task<MountResult<metadata::InodeChanged>> send(std::vector<InodePointer> named,
                                                 ClusterCalls::OperationFactory make,
                                                 bool persists = false);
  void note_eviction();

  Task<> run();
  // Releases all leases, as far as the cluster answers.
  Task<> release_all();

 private:
  Task<> claim_in_background(InodePointer inode);
  Task<> release(metadata::FileHandle claim);
  Task<> renew_group(GroupId group, Held held);

  // Defined in open_file_leases_regaining.cc. The try_ functions return false if they must be
  // repeated.
  Task<> regain_claim(InodePointer inode);
  Task<bool> try_regain(InodePointer inode);
  Task<bool> try_regain_for(InodePointer inode, HolderPointer holder, InodeId claim);
  void lose(const InodePointer& inode, const HolderPointer& holder, std::string_view cause);

  MountParts& parts_;
  ClusterCalls& calls_;
  LockTable& table_;
  const LossHandler on_loss_;
  std::map<InodeId, InodePointer> open_;
  std::set<GroupId> renewing_;
};

}  // namespace dogfs::mount
