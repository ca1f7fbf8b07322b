#pragma once
// MountRecord: the files that the mounts of a run and their visitor share, each with its history
// (../../check/posix/README.md). Owned by the MountLoad; outlives the processes.

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/buffer.h"
#include "core/base/random.h"
#include "core/namespace/api/operations/inodes.h"
#include "nodes/mount/requests.h"
#include "sim/check/floors.h"
#include "sim/check/posix/acl_model.h"
#include "sim/check/posix/file_model.h"
#include "sim/check/posix/lock_model.h"
#include "sim/check/posix/log_model.h"
#include "sim/check/posix/name_model.h"
#include "sim/check/posix/value_model.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/operation_log.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim::posix {

inline constexpr std::string_view kPlainBucket = "mounted-plain";
inline constexpr std::string_view kEncryptedBucket = "mounted-encrypted";
inline constexpr std::string_view kVersionedBucket = "mounted-versioned";
// The access policy of the user lets nothing be changed here.
inline constexpr std::string_view kReadOnlyBucket = "mounted-read-only";
inline constexpr std::string_view kPublishedName = "published";  // in that bucket
inline constexpr std::string_view kPrivateName = "private";      // root's; in the plain bucket

struct Place {
  std::string bucket;
  std::string name;
  std::string path() const { return '/' + bucket + '/' + name; }
};

// Is written in place by everybody.
struct Table : Place {
  uint64_t size = 0;  // that it never exceeds
  bool is_cut = false;
  FileModel model = {};
};

// Has a range of a table as it was during `times`, and never changes.
struct Copy : Place {
  Table* table = nullptr;
  metadata::FileRange range;
  ReadTimes times;
};

// With O_APPEND from everybody, or else at the offsets of one writer.
struct Log : Place {
  uint64_t length = 0;  // if all writes succeed
  LogModel model = {};
};

// Counters under flock(2), or under a lock of each counter's range.
struct Ledger : Place {
  bool uses_flock = false;
  std::array<LockModel, 2> counters = {};
  // Each lock also guards a file beside the ledger, whose length is its value.
  std::array<LockModel, 2> journals = {};

  Place journal(size_t counter) const {
    return {bucket, name + "-journal-" + std::to_string(counter)};
  }
};

// Is replaced whole, and removed.
struct Document : Place {
  ValueModel model = {};
};

struct Notes : Place {
  ValueModel stat = {};  // its mode and its time
  ValueModel xattr = {};
};

// A directory with one file that has an ACL, and never changes.
struct Guarded : Place {
  uint64_t inode = 0;
  AclModel acl = {};
  std::string capability = {};
};

// A directory for the calls on names.
struct Room : Place {
  NameModel model = {};
  std::map<uint64_t, std::string> targets = {};  // of symbolic links, by inode
};

class MountRecord {
 public:
  MountRecord(const RunClock& clock, const Scenario& scenario, Random random, Violations& found);

  // The time of the run, and later than the last call's.
  Instant now();
  uint64_t next_number() { return ++last_number_; }
  // Bytes that no other call gives. Those for the encrypted bucket have the mark of secrecy.h.
  Buffer new_bytes(const Place& place, uint64_t length);
  Log& current_journal();
  Log& add_log();
  Room& current_room();

  // Of a program that began then. While faults may act, only the errors of an outage are allowed.
  void judge_outcome(std::string_view program, Instant began, const mount::Outcome<>& outcome);
  // All histories.
  void judge();

  Violations& violations;
  OperationLog* operations = nullptr;
  std::string visitor;  // the name of its machine
  Tally tally;
  std::set<std::pair<uint64_t, uint64_t>> failed_closes;  // mounts and nodes, until an fsync
  std::deque<Table> tables;
  std::deque<Copy> copies;
  std::deque<Log> journals;
  std::deque<Log> logs;
  std::deque<Ledger> ledgers;
  std::deque<Document> documents;
  std::deque<Room> rooms;
  std::deque<Guarded> guarded;
  bool keeps_acls = true;  // the cluster has that version from its start
  Notes notes;

 private:
  Place new_place(std::string_view stem, uint64_t buckets = 3);

  const RunClock& clock_;
  Random random_;
  const Instant calm_from_;
  Instant last_time_;
  uint64_t last_number_ = 0;
};

// The value of a document that has these bytes.
std::string value_of(std::string_view bytes);
// As a ValueModel of Notes has it.
std::string value_of(uint32_t mode, WallTime modified);

template <class Items>
auto& any_of(Items& items, Random& random) {
  return items[random.below(items.size())];
}

}  // namespace dogfs::sim::posix
