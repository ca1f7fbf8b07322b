#pragma once
// Handover: the memory that outlives a mount's worker process, and tells the next worker which
// files were open, which writes are uncommitted, and which are lost. The supervisor owns it, and
// shares it with one worker at a time. It is consistent wherever a worker is killed. Construct it
// without parentheses or braces, so that unused slots take no memory.

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "core/base/limits.h"
#include "nodes/mount/requests.h"
#include "nodes/transport/sent_request.h"

namespace dogfs::mount {

// A fixed table of records. Its stores are volatile, so they reach memory in program order.
template <class Record, uint32_t kSlots>
class SlotTable {
 public:
  bool is_full() const { return first_free_ == kSlots && used_ == kSlots; }
  // Stores a record and returns its slot; returns nothing if the table is full.
  std::optional<uint32_t> add(const Record& record) {
    if (is_full()) return std::nullopt;
    const uint32_t slot = first_free_ != kSlots ? first_free_ : used_;
    if (slot != used_) first_free_ = slots_[slot].next_free;
    set(slot, record);
    slots_[slot].next_free = kTaken;
    if (slot == used_) used_ = slot + 1;
    return slot;
  }
  // Not atomic: if the process is killed, the record may be partly updated.
  void set(uint32_t slot, const Record& record) {
    volatile std::byte* next = slots_[slot].bytes.data();
    for (const std::byte byte : std::bit_cast<Bytes>(record)) *next++ = byte;
  }
  Record get(uint32_t slot) const { return std::bit_cast<Record>(slots_[slot].bytes); }
  void remove(uint32_t slot) {
    slots_[slot].next_free = first_free_;
    first_free_ = slot;
  }
  // Calls `visit(slot, record)` for each record.
  void for_each(const auto& visit) const {
    for (uint32_t slot = 0; slot < used_; ++slot)
      if (slots_[slot].next_free == kTaken) visit(slot, get(slot));
  }

 private:
  using Bytes = std::array<std::byte, sizeof(Record)>;
  static constexpr uint32_t kTaken = UINT32_MAX;
  struct Place {
    volatile uint32_t next_free;
    Bytes bytes;
  };

  volatile uint32_t used_ = 0;  // the slots ever used; those beyond are not initialised
  volatile uint32_t first_free_ = kSlots;
  std::array<Place, kSlots> slots_;
};

// One open(2) of a file.
struct HandleRecord {
  HandleNumber handle = 0;
  metadata::FileHandle file;
  InodeId directory;
  std::array<char, limits::kNameBytesMax + 1> name = {};  // the file's name, NUL-terminated
  OpenMode mode;
  uint32_t uid = 0;
  uint64_t writer = 0;  // lets this open's writes form one version (WriteInode::writer)
  int error = 0;        // the errno of lost writes, until fsync(2) on this handle reports it
  bool is_encrypted = false;
  bool is_revoked = false;    // the handle must not be recovered after a crash
  bool is_unsynced = false;   // the handle has written since its last fsync(2)
  bool is_gathering = false;  // the mount holds back parts of an append (GatheredAppend)
};

// Proves that a user has opened a file, also after the file has left that path.
struct TicketRecord {
  std::array<char, metadata::Opening::kTicketBytes> ticket;
  std::array<char, 512> path;  // NUL-terminated; empty without a ticket, or if it is too long
};

// A node that the kernel holds, with its latest name.
struct NodeRecord {
  metadata::FileHandle file;
  NodeNumber directory = 0;
  std::array<char, limits::kNameBytesMax + 1> name = {};  // NUL-terminated
};

// A file with accepted writes that are lost.
struct LossRecord {
  InodeId file;
  int error = 0;  // the errno of lost writes, until fsync(2) on any handle reports it
};

// The locks of one owner in one file.
struct LockRecord {
  metadata::FileHandle file;
  // Spans the ranges that the owner believes it holds; LockType::kUnlocked if there are none.
  metadata::FileLock span;
  HandleNumber handle = 0;             // the handle of the owner's latest request
  std::array<uint32_t, 2> users = {};  // the uids of that request's sender and the handle's opener
};

// A part of an uncommitted batch (write_journal.h).
struct JournalPage {
  uint32_t next;
  alignas(uint64_t) std::array<uint8_t, 4 * limits::kKiB - sizeof(uint64_t)> bytes;
};

struct Handover {
  static constexpr uint32_t kRecordsMax = 1 << 17;

  HandleNumber last_handle = 0;
  SlotTable<HandleRecord, kRecordsMax> handles;
  SlotTable<LossRecord, kRecordsMax> losses;
  std::span<JournalPage> journal;  // has the same owner, and the same address in each worker
  SlotTable<uint32_t, kRecordsMax> batches;             // the first page of each
  SlotTable<nodes::SentRequest, kRecordsMax> requests;  // each worker's last in each group
  SlotTable<LockRecord, kRecordsMax> locks;
  SlotTable<NodeRecord, kRecordsMax> nodes;
  SlotTable<NodeRecord, kRecordsMax> older_names;  // the further names of those nodes
  uint64_t token = 0;                // the mount's random id, which survives restarts of its worker
  bool has_unknown_threads = false;  // some caller had no thread id
  bool is_evicted = false;
  Incarnation incarnation;        // the root group's, in which the open files were last confirmed
  bool has_voided_locks = false;  // any batch may rely on a lock that has left `locks`
  std::array<TicketRecord, kRecordsMax> tickets;  // by slot of `handles`; only with a user's key
};

}  // namespace dogfs::mount
