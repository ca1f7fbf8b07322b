#pragma once
// FileRecords: a mount's open handles, and who has yet to be told of a lost write (README.md). It
// keeps them in the Handover, and begins with the records of a crashed worker. Owned by the
// FileSystem; one thread.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "nodes/mount/handover.h"

namespace dogfs::mount {

class FileRecords {
 public:
  explicit FileRecords(Handover& handover);

  void add(const HandleRecord& record);
  void remove(HandleNumber handle);
  // Lets the handle survive a crash, unless the table is full. Call it last before the reply: the
  // kernel never releases a handle that it has not got.
  void hand_over(HandleNumber handle, const metadata::Opening& opening);
  metadata::Opening ticket_of(HandleNumber handle) const;
  // The handle's file, even if the handle is revoked; 0 for an unknown handle.
  InodeId file_of(HandleNumber handle) const;
  // The file's handles from a crashed worker process that this worker may serve, but does not yet.
  std::vector<HandleRecord> inherited(InodeId file) const;
  void adopt(InodeId file) { inherited_.erase(file); }
  // No later worker serves the handle.
  void revoke(HandleNumber handle);
  // Gives up all handles of a crashed worker that this worker does not serve yet.
  void revoke_inherited();
  // The users who have the file open read-write, and so may dirty its shared pages by mmap.
  std::set<uint32_t> mappers_of(InodeId file) const;
  std::set<InodeId> mappable_by(const std::set<uint32_t>& users) const;

  void mark_unsynced(HandleNumber handle, bool is_unsynced);
  // While a handle is marked, a crash counts as a lost write.
  void mark_gathering(HandleNumber handle, bool is_gathering);
  void note_loss(InodeId file, int error);
  // Forgets a lost write once the file is emptied or removed, as later descriptors miss nothing.
  void forget_loss(InodeId file);

  // Whether the file lacks accepted writes, and neither an fsync(2) nor their writer's close(2) has
  // said so. Reads must then fail. The second form also holds for any writable handle from that
  // time, until its own fsync(2).
  bool hides_loss(InodeId file) const;
  bool hides_loss_from(HandleNumber handle) const;

  // Each returns the errno of a lost write that its system call must report, or 0.
  int report_to_write(HandleNumber handle);
  int report_to_close(HandleNumber handle) const;
  int report_to_sync(HandleNumber handle);

 private:
  struct Handle {
    HandleRecord record;
    std::optional<uint32_t> slot;
    bool has_failed_write = false;  // a write has already failed with record.error

    bool is_unaware_writer() const;
  };

  void save(const Handle& handle);
  void count_mapper(const HandleRecord& record, int change);
  int loss_of(InodeId file) const;

  Handover& handover_;
  std::map<HandleNumber, Handle> handles_;
  std::map<InodeId, uint32_t> losses_;  // each file's slot in the Handover
  std::map<InodeId, std::set<HandleNumber>> inherited_;
  std::map<std::pair<InodeId, uint32_t>, int> mappers_;  // handle counts, by file and user
};

}  // namespace dogfs::mount
