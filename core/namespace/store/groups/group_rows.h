#pragma once
// The rows that only a partitioned cluster has: a group's own row, the marks of shared directories
// and files, and the locks and decisions of transactions. No export holds them. Plain values.

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/error.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// A last field that a later cluster version added. It is left out while it has its default, so
// earlier builds can read the record.
template <class T>
struct Appended {
  T value = {};
  bool operator==(const Appended&) const = default;
};

// The state that a metadata group keeps from its past transactions, from kLocalGroupsVersion on.
struct TransactionTraces {
  // The latest trash clock seen from any group: the lower bound for new trash entries' timestamps.
  uint64_t stamp_floor = 0;
  // The log indexes that took the latest exclusive locks which were released without a commit.
  std::vector<LogIndex> dropped_locks = {};
  auto fields(this auto& self) { return std::tie(self.stamp_floor, self.dropped_locks); }
  bool operator==(const TransactionTraces&) const = default;
};

struct GroupRow {
  SlotRange slots;
  GroupId unconfirmed;  // the metadata group that split off last, until it has committed; 0: none
  LogIndex expired_at;  // the latest entry that ended a session
  uint64_t order_offset = 0;  // added to the log index, it orders versions across groups
  bool automatic = false;     // root group only: groups split and move automatically
  Appended<TransactionTraces> traces = {};
  auto fields(this auto& self) {
    return std::tie(self.slots, self.unconfirmed, self.expired_at, self.order_offset,
                    self.automatic, self.traces);
  }
  bool operator==(const GroupRow&) const = default;
};

// How the entries of a directory are assigned to slots (metadata partitions).
enum class NameSlotMapping : uint8_t {
  kAtHome,      // all entries are in the directory's own slot
  kStriped,     // each entry's slot is a hash of its name
  kNumbered,    // for /.packs: each entry's name contains its slot
  kEverywhere,  // for /.users: in the directory's slot, and copied to every metadata group
  kStamped,     // for the trash: the slot encoded in the name, if any, or else the directory's
};
constexpr std::pair<NameSlotMapping, NameSlotMapping> choices(NameSlotMapping) {
  return {NameSlotMapping::kAtHome, NameSlotMapping::kStamped};
}

// Marks a directory that spans metadata groups. Each group in `scope` holds its row and its name.
struct SharedDirectory {
  SlotRange scope;
  Slot named_in;  // the slot that stores the directory's name
  NameSlotMapping naming = NameSlotMapping::kAtHome;
  SlotRange stripes = {};
  // The bucket has no legacy version directory, so no group needs to ask another group for it.
  Appended<bool> no_old_versions = {};
  auto fields(this auto& self) {
    return std::tie(self.scope, self.named_in, self.naming, self.stripes, self.no_old_versions);
  }
  bool operator==(const SharedDirectory&) const = default;
};

// Marks a file whose name is in another group than its row. That group holds a copy of the row.
struct SharedFile {
  InodeId directory;
  Slot named_in;
  bool everywhere = false;
  auto fields(this auto& self) { return std::tie(self.directory, self.named_in, self.everywhere); }
  bool operator==(const SharedFile&) const = default;
};

// How much a metadata group may add below a shared directory with a quota, without asking other
// groups. The credits of all groups together never exceed the unused part of the quota.
struct QuotaCredit {
  uint64_t bytes = 0;
  uint64_t entries = 0;
  auto fields(this auto& self) { return std::tie(self.bytes, self.entries); }
  bool operator==(const QuotaCredit&) const = default;
};

// Identifies a cross-group transaction. Only the coordinator's leader of `term` may decide it.
struct TransactionId {
  GroupId coordinator;
  Term term;
  uint64_t number = 0;
  auto fields(this auto& self) { return std::tie(self.coordinator, self.term, self.number); }
  auto operator<=>(const TransactionId&) const = default;
};

struct KeyInterval {
  std::string begin;
  std::string end;  // exclusive

  static KeyInterval of(std::string_view key) {
    return {std::string(key), std::string(key).append(1, '\0')};
  }
  auto fields(this auto& self) { return std::tie(self.begin, self.end); }
  auto operator<=>(const KeyInterval&) const = default;
};

// A set of keys, stored as sorted intervals that neither overlap nor touch.
struct KeySet {
  std::vector<KeyInterval> intervals;

  void add(std::vector<KeyInterval> more);
  bool empty() const { return intervals.empty(); }
  bool meets(std::string_view begin, std::string_view end) const;
  bool meets(const KeySet& other) const;
  const KeyInterval* around(std::string_view key) const;
  auto fields(this auto& self) { return std::tie(self.intervals); }
};

// The locks of one transaction in one metadata group.
struct LockSet {
  KeySet shared;
  KeySet exclusive;
  std::vector<InodeId> sums;  // directories whose usage totals are locked; sorted

  void add(const LockSet& more);
  bool conflicts_with(const LockSet& other) const;
  // Whether the transaction's writes may change the directory's usage total.
  bool may_change_sum(InodeId directory) const;
  auto fields(this auto& self) { return std::tie(self.shared, self.exclusive, self.sums); }
};

struct LockRow {
  LogIndex since;  // distinguishes this lock from a lock retaken by a late duplicate request
  LockSet claim;
  auto fields(this auto& self) { return std::tie(self.since, self.claim); }
};

// In place of RowWrite::resized_in: the file's bytes have only moved, so no old row is saved.
inline constexpr InodeId kOnlyRelocated{UINT64_MAX};

struct RowWrite {
  std::string key;
  std::optional<std::string> value;  // absent: erase the row
  InodeId resized_in = {};           // for a resized file: the directory that counts its bytes
  auto fields(this auto& self) { return std::tie(self.key, self.value, self.resized_in); }
};

// The writes of a committed transaction in one metadata group.
struct CommittedWrites {
  GroupId group;
  LogIndex since;  // the log index at which the metadata group took the transaction's lock
  uint64_t order = 0;
  std::vector<RowWrite> writes;
  auto fields(this auto& self) { return std::tie(self.group, self.since, self.order, self.writes); }
};

// A transaction's commit record. The coordinator keeps it until all participants have their writes.
struct DecisionRow {
  std::vector<CommittedWrites> outcomes;
  auto fields(this auto& self) { return std::tie(self.outcomes); }
};

namespace key {

inline constexpr size_t kTransactionBytes = 20;

std::string group(GroupId group);
std::string shared(InodeId directory);
std::string shared(FileHandle file);
std::string lock(GroupId group, const TransactionId& transaction);
std::string decision(const TransactionId& transaction);
std::string credit(GroupId group, InodeId directory);
// The key of an intent lock; no row has it. A writer locks it, shared, for each directory whose
// usage it changes, and for directory 0 to declare that list complete.
std::string intent(InodeId directory);
// A lock key without a row. Every change of the settings locks it, from kAgingVersion on.
std::string tunables();
TransactionId transaction_of(std::string_view tail);
// All keys with this id and tag, whose tails begin with `prefix`. It must not end in 0xff.
KeyInterval all_of(uint64_t id, Tag tag, std::string_view prefix = {});

}  // namespace key

// Checks a row of one of the kinds in this file. Errors as for unpack().
Result<> check_group_row(const key::Parsed& key, std::string_view value);

}  // namespace dogfs::metadata
