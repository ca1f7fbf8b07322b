#pragma once
// Read sets: the rows that a participant has locked, as it sends them to the coordinator of a
// transaction. They stay valid until the coordinator ends the transaction.

#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/namespace/api/queries.h"
#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/row_locks.h"

namespace dogfs::metadata {

class Tables;

// The answer to one request for locks.
struct ReadSet {
  struct Row {
    std::string key;
    std::string value;
    auto fields(this auto& self) { return std::tie(self.key, self.value); }
  };
  // Index data about a file that its row lacks. Sent only for pinned files and files with appends.
  struct Facts {
    FileHandle file;
    uint32_t pins = 0;
    InodeId unsealed_in;
    auto fields(this auto& self) { return std::tie(self.file, self.pins, self.unsealed_in); }
  };

  SlotRange slots;  // the participant's slots; a metadata group with locks does not split
  LogIndex since;
  uint64_t clock = 0;
  uint64_t order = 0;
  LockSet claim;
  std::vector<Row> rows;  // all read-locked rows, with their sharing marks
  std::vector<Use> sums;  // the participant's part of each locked directory usage total
  std::vector<Facts> facts;
  auto fields(this auto& self) {
    return std::tie(self.slots, self.since, self.clock, self.order, self.claim, self.rows,
                    self.sums, self.facts);
  }

  // Stores the participant's part of each locked usage total. The encoding of Use has only five
  // members, so if a later member is nonzero, a second half of `sums` carries the rest.
  void set_sums(const Tables& tables, const std::vector<Use>& parts);
  Use sum(size_t index) const;
};

// The state of a cross-group transaction, as logged with its command in Command::transaction.
struct Transaction {
  TransactionId id;
  LogIndex index;  // used instead of the log index in generated names; unique in the metadata group
  std::vector<ReadSet> read_sets = {};
  std::optional<Elsewhere> referral = {};  // if set, the command is answered with this redirect
  auto fields(this auto& self) {
    return std::tie(self.id, self.index, self.read_sets, self.referral);
  }
};

// How far a participant reads ahead, so that a transaction needs few rounds.
struct PrefetchLimits {
  uint32_t rows = 0;    // the most rows of one scan
  bool blocks = false;  // also prefetch the blocks of scanned files
  bool whole = false;   // the whole group is locked for reading, so further rows need no log entry
  bool chains = false;  // always prefetch along single-entry directories, even if unshared
  auto fields(this auto& self) { return std::tie(self.rows, self.blocks, self.whole, self.chains); }
};

KeyInterval all_keys();

// Plans the lock set that satisfies the lock requests `wants` in this metadata group.
LockSet plan_claim(const Tables& tables, const std::vector<WantedLock>& wants,
                   PrefetchLimits reach);
// Reads the rows of a lock set that is already held. `applied` is the tables' applied log index.
ReadSet gather_read_sets(const Tables& tables, LogIndex applied, LogIndex since, LockSet claim);
// Reads rows as of `moment`, without locking them. Throws a Conflict if any is locked or newer.
ReadSet read_without_locks(const Tables& tables, const ReadPoint& moment,
                           const std::vector<WantedLock>& wants, PrefetchLimits reach);
ReadSet::Facts facts_of(const Tables& tables, FileHandle file);

}  // namespace dogfs::metadata
