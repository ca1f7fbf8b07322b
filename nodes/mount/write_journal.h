#pragma once
// WriteJournal: a copy of each uncommitted batch in the Handover's memory, from which the next
// worker commits the batch after a crash (README.md). A change enters the journal before its reply.
// The journal also has the numbers of the requests that may be in flight, by which the next worker
// asks for their outcomes. Without that memory it records nothing. Owned by MountParts; one thread.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "nodes/mount/handover.h"
#include "nodes/mount/open_state.h"

namespace dogfs::mount {

// A file whose batches a crashed worker has left.
struct InheritedFile {
  NodeRecord node;
  uint64_t writer = 0;
  std::vector<BatchPointer> batches = {};  // in order
  // The request that carries the first batch, unless it is known to have had no effect.
  std::optional<nodes::SentRequest> sent = {};
  metadata::InodeStatus before = {};  // the length, the contents and the changes at that time
  bool is_fenced = false;             // the batches may rely on a lock that is lost
};

class WriteJournal {
 public:
  // The size of Handover::journal for a mount with these options.
  static size_t pages_for(const MountOptions& options);

  WriteJournal(Env& env, Handover& handover);

  // The caller removes each file that it has taken over.
  std::map<InodeId, InheritedFile>& inherited() { return inherited_; }

  // The last request of each crashed worker in each group, by its slot, until it is fenced.
  const std::map<uint32_t, nodes::SentRequest>& inherited_requests() const {
    return inherited_requests_;
  }
  void remove_inherited_request(uint32_t slot);

  // The next two calls need room. They record the batch's present time of change, too.
  bool has_room(size_t bytes) const;
  void add_write(const Inode& inode, WriteBatch& batch, const std::set<uint32_t>& users,
                 uint64_t offset, ByteView bytes);
  void add_attributes(const Inode& inode, WriteBatch& batch, uint32_t user);
  // Call before each attempt to commit. False: there is no room until another commit ends.
  bool begin_commit(const Inode& inode, WriteBatch& batch);
  // Call before any change leaves.
  void note_request(const nodes::SentRequest& request);
  // Call before the file's batch leaves in a request. Pass nothing as soon as the request is known
  // to have had no effect, since the session's next request makes the cluster forget that answer.
  void note_commit(InodeId file, const std::optional<nodes::SentRequest>& request);
  // Records that the request with the first batch has had no effect.
  void forget_sent(InheritedFile& file);
  // Records `closes` and `is_fenced`.
  void update_flags(const WriteBatch& batch);
  void remove(WriteBatch& batch);

 private:
  struct Head;
  struct Entry;

  Head& head_at(uint32_t page) const;
  size_t free_pages() const { return free_.size() + pages_.size() - used_; }
  uint32_t take_page();
  void begin(const Inode& inode, WriteBatch& batch);
  void append(JournalPlace& place, ByteView bytes);
  void add(const Inode& inode, WriteBatch& batch, Entry entry, ByteView bytes);
  Buffer read_entries(JournalPlace& place) const;
  static void replay(Buffer entries, WriteBatch& batch);

  Handover& handover_;
  const std::span<JournalPage> pages_;
  uint32_t used_ = 0;  // the pages from this index on are free, too
  std::vector<uint32_t> free_;
  uint64_t last_batch_ = 0;
  std::map<InodeId, uint32_t> committing_;  // the first page of the batch that each file is sending
  std::map<InodeId, InheritedFile> inherited_;
  std::map<GroupId, uint32_t> last_requests_;  // slots of Handover::requests
  std::map<uint32_t, nodes::SentRequest> inherited_requests_;
};

}  // namespace dogfs::mount
