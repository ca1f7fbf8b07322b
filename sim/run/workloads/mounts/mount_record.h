#pragma once
// MountRecord: the files that the mounts of a run and the unmounted client share, each with its
// history (../../check/posix/README.md). Owned by the MountLoad; outlives the processes.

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
// The user's access policy forbids all changes in this bucket.
inline constexpr std::string_view kReadOnlyBucket = "mounted-read-only";
inline constexpr std::string_view kPublishedName = "published";  // a file in kReadOnlyBucket
inline constexpr std::string_view kPrivateName = "private";      // a file of root in kPlainBucket

struct Place {
  std::string bucket;
  std::string name;
  std::string path() const { return '/' + bucket + '/' + name; }
};

// A file that all mounts write in place.
struct Table : Place {
  uint64_t size = 0;  // the file's maximum length
  bool is_cut = false;
  FileModel model = {};
};

// An immutable file that holds a range of a Table as it was during `times`.
struct Copy : Place {
  Table* table = nullptr;
  metadata::FileRange range;
  ReadTimes times;
};

// A growing file. Either all mounts write it with O_APPEND, or one writer uses explicit offsets.
struct Log : Place {
  uint64_t length = 0;  // the file's length if all writes succeed
  LogModel model = {};
};

// A file of counters, guarded by flock(2) or by a range lock on each counter.
struct Ledger : Place {
  bool uses_flock = false;
  std::array<LockModel, 2> counters = {};
  // Each lock also guards a file beside the ledger, whose length is its value.
  std::array<LockModel, 2> journals = {};

  Place journal(size_t counter) const {
    return {bucket, name + "-journal-" + std::to_string(counter)};
  }
};

// A file that is only replaced as a whole, or removed.
struct Document : Place {
  ValueModel model = {};
};

struct Notes : Place {
  ValueModel stat = {};  // the file's mode and modification time
  ValueModel xattr = {};
};

// A directory with one file that has an ACL, and never changes.
struct Guarded : Place {
  uint64_t inode = 0;
  AclModel acl = {};
  std::string capability = {};
};

// A directory in which programs create, link, rename and remove names.
struct Room : Place {
  NameModel model = {};
  std::map<uint64_t, std::string> targets = {};  // the targets of symbolic links, by inode
};

class MountRecord {
 public:
  MountRecord(const RunClock& clock, const Scenario& scenario, Random random, Violations& found);

  // Returns the run's time, adjusted to be later than the previous result.
  Instant now();
  uint64_t next_number() { return ++last_number_; }
  // Returns unique bytes. For the encrypted bucket they contain the marker of secrecy.h.
  Buffer new_bytes(const Place& place, uint64_t length);
  Log& current_journal();
  Log& add_log();
  Room& current_room();

  // Checks a program's result. Only outage errors are allowed, and only while faults may act.
  void judge_outcome(std::string_view program, Instant began, const mount::Outcome<>& outcome);
  // Checks the history of every file against its model.
  void judge();

  Violations& violations;
  OperationLog* operations = nullptr;
  std::string visitor;  // the host name of the unmounted client
  Tally tally;
  // The mount and the inode of each failed close, kept until an fsync.
  std::set<std::pair<uint64_t, uint64_t>> failed_closes;
  std::deque<Table> tables;
  std::deque<Copy> copies;
  std::deque<Log> journals;
  std::deque<Log> logs;
  std::deque<Ledger> ledgers;
  std::deque<Document> documents;
  std::deque<Room> rooms;
  std::deque<Guarded> guarded;
  bool keeps_acls = true;  // the cluster version supports ACLs from the start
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
// Encodes a mode and a modification time as a value for Notes::stat.
std::string value_of(uint32_t mode, WallTime modified);

template <class Items>
auto& any_of(Items& items, Random& random) {
  return items[random.below(items.size())];
}

}  // namespace dogfs::sim::posix
