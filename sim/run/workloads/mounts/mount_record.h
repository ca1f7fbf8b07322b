#pragma once
// MountRecord: the files that the mounts of a run and the unmounted client share, each with its
// history (sim/check/posix/README.md). Owned by the MountLoad; outlives the processes.

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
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
#include "sim/check/posix/lease_model.h"
#include "sim/check/posix/lock_model.h"
#include "sim/check/posix/log_model.h"
#include "sim/check/posix/name_model.h"
#include "sim/check/posix/value_model.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/error_judge.h"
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

struct TestPath {
  std::string bucket;
  std::string name;
  std::string path() const { return '/' + bucket + '/' + name; }
};

// A file that all mounts write in place.
struct InPlaceFile : TestPath {
  uint64_t size = 0;  // the file's maximum length
  bool is_cut = false;
  FileModel model = {};
};

// An immutable file that holds a range of an InPlaceFile as it was during `times`.
struct CopiedFile : TestPath {
  InPlaceFile* table = nullptr;
  metadata::FileRange range;
  ReadTimes times;
};

// A growing file. Either all mounts write it with O_APPEND, or one writer uses explicit offsets.
struct AppendOnlyFile : TestPath {
  uint64_t length = 0;  // the file's length if all writes succeed
  LogModel model = {};
};

// A file to which the unmounted client appends, until it removes or replaces the file.
struct NativeLog : AppendOnlyFile {
  bool may_be_removed = false;
};

// A file of counters, guarded by flock(2) or by a range lock on each counter.
struct CounterFile : TestPath {
  bool uses_flock = false;
  std::array<LockModel, 2> counters = {};
  // For each counter, the history of a side file under the same lock. Its length is its value.
  std::array<LockModel, 2> journals = {};

  TestPath journal(size_t counter) const {
    return {bucket, name + "-journal-" + std::to_string(counter)};
  }
};

// A file that is only replaced as a whole, or removed.
struct Document : TestPath {
  ValueModel model = {};
};

struct NotesFile : TestPath {
  ValueModel stat = {};  // the file's mode and modification time
  ValueModel xattr = {};
};

// A directory with one file that has an ACL, and never changes.
struct AclDirectory : TestPath {
  uint64_t inode = 0;
  AclModel acl = {};
  std::string capability = {};
};

// A directory in which programs create, link, rename and remove names.
struct NameTestDirectory : TestPath {
  NameModel model = {};
  std::map<uint64_t, std::string> targets = {};  // the targets of symbolic links, by inode
};

// A directory with one empty file. One mount keeps opening the file, until another changes it once.
struct LeasedDirectory : TestPath {
  uint32_t machine = 0;  // of the reader
  Instant due;           // when the change should come
  Instant last_read;
  std::string top = {};         // the path of the tree that holds the directory
  std::string other_name = {};  // the path of a hard link of the file, if it has one
  bool is_users = false;        // a mode can shut the reader out
  bool is_shut = false;
  Instant began = kNever;  // like `confirmed`, a time of the change
  Instant confirmed = kNever;
};

class MountRecord {
 public:
  MountRecord(const RunClock& clock, const Scenario& scenario, Random random, Violations& found);

  // Returns the run's time, adjusted so that successive results strictly increase.
  Instant now();
  uint64_t next_number() { return ++last_number_; }
  // Returns unique bytes. For the encrypted bucket they contain a searchable plaintext marker.
  Buffer new_bytes(const TestPath& place, uint64_t length);
  AppendOnlyFile& current_journal();
  AppendOnlyFile& add_log();
  NameTestDirectory& current_name_directory();

  // Checks a program's result. The ErrorJudge must explain an error, and outages end with the
  // faults.
  void check_program_outcome(std::string_view program, Instant began,
                             const mount::ErrnoResult<>& outcome, Needs needs = {});
  // Checks the history of every file against its model.
  void find_violations();

  Violations& violations;
  OperationLog* operations = nullptr;
  ErrorJudge* errors = nullptr;
  // Called before a worker crashes. Its leases hold other clients up until they run out.
  std::function<void()> on_crash = [] {};
  std::string visitor;  // the host name of the unmounted client
  Tally tally;
  // The mount and the inode of each failed close, kept until an fsync.
  std::set<std::pair<uint64_t, uint64_t>> failed_closes;
  std::deque<InPlaceFile> tables;
  std::deque<CopiedFile> copies;
  std::deque<AppendOnlyFile> journals;
  std::deque<AppendOnlyFile> logs;
  std::deque<NativeLog> native_logs;
  std::deque<CounterFile> ledgers;
  std::deque<Document> documents;
  std::deque<NameTestDirectory> name_directories;
  std::deque<AclDirectory> guarded;
  bool keeps_acls = true;  // the cluster version supports ACLs from the start
  // Open files keep their appended records: the cluster version is new enough from the start, and
  // the faults destroy no records.
  bool keeps_open_logs = true;
  NotesFile notes;
  std::deque<LeasedDirectory> leased_directories;
  LeaseModel leases;

 private:
  TestPath new_place(std::string_view stem, uint64_t buckets = 3);

  const RunClock& clock_;
  Random random_;
  const Instant fault_free_from_;
  Instant last_time_;
  uint64_t last_number_ = 0;
};

// Encodes a file's bytes as a value for Document::model.
std::string value_of(std::string_view bytes);
// Encodes a mode and a modification time as a value for NotesFile::stat.
std::string value_of(uint32_t mode, WallTime modified);

template <class Items>
auto& any_of(Items& items, Random& random) {
  return items[random.below(items.size())];
}

}  // namespace dogfs::sim::posix
