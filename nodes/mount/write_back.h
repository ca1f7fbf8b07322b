#pragma once
// WriteBack: gathers the changes of each file into batches, and commits each batch by one log
// entry, in order. The bytes of later batches are stored while earlier batches commit. A batch
// outlasts any outage. When the cluster refuses a batch, the batches behind it fail, too, and the
// FileRecords note the loss. Owned by the FileSystem; one thread; any number of calls at a time.

#include "nodes/mount/buffer_budget.h"
#include "nodes/mount/file_reads.h"
#include "nodes/mount/locks/fence.h"
#include "nodes/mount/locks/open_file_leases.h"
#include "nodes/mount/merge_budget.h"
#include "nodes/mount/payload_writer.h"

namespace dogfs::mount {

class WriteBack {
 public:
  WriteBack(MountParts& parts, ClusterCalls& calls, OpenFileLeases& claims, Fence& fence,
            FileReads& reads, size_t memory_bytes);

  // Buffers the bytes once memory is free. Without an offset they go to the end of the file.
  // EDQUOT: they would exceed a quota. An append that `may_continue` is committed together with the
  // next append, if that comes soon.
  Task<MountResult<>> write(UserIds users, InodePointer inode, std::optional<uint64_t> offset,
                            Buffer bytes, bool may_continue);
  // Adds attributes to the next commit of an open file. The journal must have room.
  void defer(uint32_t user, const InodePointer& inode, const metadata::AttributeChange& change);

  // A change that is committed at once, after all earlier changes. A copy returns its byte count.
  struct ImmediateChange {
    std::optional<metadata::ContentChange> reshape = {};
    InodePointer source = nullptr;  // a copy's source, whose name is resolved at sending
    metadata::AttributeChange attributes = {};
  };
  Task<MountResult<uint64_t>> commit_now(uint32_t user, InodePointer inode, ImmediateChange change);

  // Ends when all earlier changes are committed or lost. kUnavailable: the cluster was missing for
  // the mount's timeout, and the changes go on waiting.
  Task<MountResult<>> drain(InodePointer inode);
  // Call when the last writable descriptor is closed, which ends a version of the file.
  void close(const InodePointer& inode);
  // Call when the kernel will send no further part of the file's last append.
  static void end_append(Inode& inode);
  // Delays the commit of the last append until its writer pauses, since more of its call may come.
  void await_hidden_rest(Inode& inode);
  // Fails the batches that are not yet sent, in all files that these users have changed.
  void fail_changes_of(const UserIds& users);
  // Fails all changes of the file that the cluster has not applied, since they rest on a lost
  // state.
  void fail_outdated_changes(Inode& inode);

  // Asks the cluster whether the batch that a crashed worker was sending was applied, and drops it
  // if so. Call it before that worker is fenced. Fails only in an outage, and must then be
  // repeated.
  Task<MountResult<>> learn_outcome(InheritedFile* file);
  // Queues the batches that a crashed worker has left.
  Task<> take_over(InodePointer inode, InheritedFile* file);
  // Gives those batches up, and notes the loss.
  void abandon(InheritedFile& file, std::string_view cause);

  // The inode's status as programs see it, including this mount's uncommitted changes.
  static metadata::InodeStatus shown_status(const Inode& inode);
  size_t dirty_bytes() const { return budget_.used(); }

 private:
  // How long the file's oldest change has been waiting for the cluster.
  Duration stalled_for(const Inode& inode) const;
  Task<MountResult<>> check_quota(InodePointer inode, uint64_t length);
  Task<MountResult<>> await_buffer_space(InodePointer inode, size_t memory, bool appends);
  Task<MountResult<>> await_settled(InodePointer inode, BatchPointer batch);
  WriteBatch& open_batch(const InodePointer& inode);
  void seal(const InodePointer& inode);
  Task<> seal_later(InodePointer inode, BatchPointer batch);
  Task<> commit(InodePointer inode, BatchPointer batch, BatchPointer before);
  Task<MountResult<metadata::InodeChanged>> store_and_send(InodePointer inode, BatchPointer batch,
                                                           BatchPointer before);
  Task<MountResult<metadata::InodeChanged>> send(InodePointer inode, BatchPointer batch,
                                                 metadata::WriteInode operation);
  Task<MountResult<metadata::InodeChanged>> commit_through_outages(InodePointer inode,
                                                                   BatchPointer batch,
                                                                   BatchPointer before);
  Task<MountResult<metadata::InodeChanged>> prove_outcome(InodePointer inode, BatchPointer batch,
                                                          metadata::InodeStatus before);
  Task<MountResult<>> resolve_forgotten_batch(InodePointer inode, InheritedFile* file);
  void drop_applied_batch(InheritedFile& file);
  bool persists(const WriteBatch& batch) const;
  Task<MountResult<StorageMethod>> first_storage_method(InodePointer inode, BatchPointer batch);
  void settle(Inode& inode, WriteBatch& batch, std::optional<MountFailure> failure);
  void fail_waiting(Inode& inode, MountFailure failure);
  Task<> merge(InodePointer inode, std::vector<metadata::FileRange> crowded);

  MountParts& parts_;
  ClusterCalls& calls_;
  OpenFileLeases& claims_;
  Fence& fence_;
  FileReads& reads_;
  PayloadWriter payloads_;
  BufferBudget budget_;
  MergeBudget merge_budget_;
  const size_t batch_bytes_;
};

}  // namespace dogfs::mount
