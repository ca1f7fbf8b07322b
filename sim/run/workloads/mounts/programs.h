#pragma once
// Programs: the test programs that one process runs on a simulated mount (README.md). Each program
// makes a few system calls, enters them into the histories of the MountRecord, and ends at its
// first error. Runs one program at a time.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/run/workloads/mounts/measured_kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"

namespace dogfs::sim::posix {

struct ProcessTraits {
  MountId mount = 0;
  uint32_t process = 0;     // unique only within one mount
  bool is_users = false;    // a user's own mount; if false, the mount is shared and root runs this
  bool has_policy = false;  // the cluster is secure, and applies the user's access policy
  // An open file's lease surely holds if the cluster answers at least this often. 0: no guarantee.
  Duration claimed_within{};
  // Hosts that pause after a write under a lock, so that faults can target them. May be null.
  std::multiset<std::string>* writing_mounts = nullptr;
  std::string host = {};
  bool has_short_sessions = false;  // a session may expire between two workers
};

class Programs {
 public:
  Programs(Env& env, MeasuredKernel& kernel, MountRecord& record, ProcessTraits traits);

  // Runs a randomly chosen program and checks its outcome.
  Task<> run_any();
  // Runs and checks the program that keeps a replaceable file open for a long time.
  Task<> run_holder(Duration hold_max);
  // Runs and checks a program that mostly holds locks, so that faults hit a lock holder.
  Task<> run_locker();
  // Runs and checks the program that keeps a NativeLog open, also after its removal.
  Task<> run_log_holder(Duration hold_max);
  // Runs and checks a program whose worker crashes. No other process may use this mount. Between
  // two workers, `rival` uses the same file on another mount.
  Task<> run_crashing(Programs* rival);
  // Creates the test files that must be made through a mount to get an owner.
  SystemCall<> set_up();
  // Takes every lock and reads every file in full. Reports kDurability for an unreadable file.
  Task<> audit(bool demands_all);

 private:
  using FileWork = std::function<SystemCall<>(Descriptor file, Instant opening)>;
  static constexpr mount::OpenMode kReads{.reads = true};
  static constexpr mount::OpenMode kUpdates{.reads = true, .writes = true};
  static constexpr mount::OpenMode kCreatesNew{.reads = true, .writes = true, .exclusive = true};

  // Steps that all programs share, defined in programs.cc.
  SystemCall<Node> find(TestPath place);
  SystemCall<Descriptor> open(TestPath place, mount::OpenMode mode, bool creates);
  // Opens the file, and closes it after the work. A close that succeeds confirms the changes.
  SystemCall<> with_file(TestPath place, mount::OpenMode mode, bool creates, FileWork work);
  // Runs and records a system call whose effect is confirmed only by a later fsync or close.
  SystemCall<> change(ChangeTimes* times, SystemCall<> call);
  SystemCall<> sync(Descriptor file);
  void confirm();
  ChangeTimes begin_change() { return {.mount = traits_.mount, .began = record_.now()}; }
  ReadTimes begin_read(Instant fresh_from) { return {traits_.mount, fresh_from, record_.now()}; }
  // Returns the earliest time that an answer from the kernel's caches can date from.
  Instant cached_since();
  Task<> sleep_randomly(Duration most);
  void count(std::string_view figure) { ++record_.tally[std::string(figure)]; }
  Task<> insist(std::string path, bool demanded, std::function<SystemCall<>()> read);

  // Programs on InPlaceFile, CopiedFile and AppendOnlyFile files, defined in programs_bytes.cc.
  metadata::FileRange generate_range(const InPlaceFile& table, uint64_t length_max);
  SystemCall<> edit_table();
  SystemCall<> edit(InPlaceFile* table, Descriptor file, Instant opening);
  SystemCall<> edit_once(InPlaceFile* table, Descriptor file, Instant opening);
  SystemCall<> overwrite(InPlaceFile* table, Descriptor file, metadata::FileRange range);
  SystemCall<> read_table(InPlaceFile* table, metadata::FileRange range);
  SystemCall<> read_any_table();
  SystemCall<> read_range(InPlaceFile* table, Descriptor file, Instant opening,
                          metadata::FileRange range);
  SystemCall<> seek_in(InPlaceFile* table, Descriptor file, Instant opening, uint64_t offset);
  SystemCall<> copy_table();
  SystemCall<> copy_from(InPlaceFile* table, Descriptor source, Instant opening);
  SystemCall<> read_copy(CopiedFile copy);
  SystemCall<> read_copied(CopiedFile copy, Descriptor file);
  SystemCall<> append_to_journal();
  SystemCall<> write_log();
  SystemCall<> add_records(AppendOnlyFile* log, Descriptor file, uint64_t records);
  SystemCall<> add_record(AppendOnlyFile* log, Descriptor file);
  SystemCall<> follow_any_log();
  SystemCall<> hold_log(NativeLog* log, Descriptor file, Instant opening, Duration hold);
  SystemCall<> read_log(AppendOnlyFile* log, uint64_t times, bool is_last);
  SystemCall<> follow(AppendOnlyFile* log, Descriptor file, Instant opening, uint64_t times,
                      bool is_last);

  // Programs with crashes, and those of their rivals, defined in programs_crashes.cc.
  SystemCall<> edit_through_crashes(Programs* rival);
  SystemCall<> append_through_crashes(Programs* rival);
  SystemCall<> commit_through_crashes(Descriptor file, std::function<SystemCall<>()> write,
                                      std::function<Task<>()> meanwhile);
  Task<> contend(InPlaceFile* table, metadata::FileRange range);
  SystemCall<> read_and_overwrite(InPlaceFile* table, Descriptor file, Instant opening,
                                  metadata::FileRange range);
  Task<> run_judged(SystemCall<> program);

  // Programs that lock CounterFile files, defined in programs_locks.cc.
  SystemCall<> update_ledger();
  SystemCall<> update_counters(CounterFile* ledger, Descriptor file);
  SystemCall<> use_counter(CounterFile* ledger, Descriptor file, size_t counter, bool writes,
                           Duration patience);
  SystemCall<> lock_counter(Descriptor file, metadata::FileLock zone, Duration patience);
  SystemCall<uint64_t> journal_length(TestPath journal);
  SystemCall<> use_journal(TestPath journal, CriticalSection* section);
  Task<> sleep_under_lock();
  SystemCall<> audit_ledger(CounterFile* ledger, Descriptor file);

  // Programs on documents, attributes and permissions, defined in programs_files.cc.
  SystemCall<> replace_document();
  SystemCall<> read_any_document();
  SystemCall<> read_document(Document* document, Duration hold);
  SystemCall<> hold_and_read(Document* document, Descriptor file, ReadTimes times, Duration hold);
  SystemCall<> use_notes();
  SystemCall<> change_stat(Node node);
  SystemCall<> read_notes();
  SystemCall<> try_forbidden_access();
  SystemCall<> try_forbidden(size_t act);

  // Programs on files with ACLs, defined in programs_acls.cc.
  SystemCall<> use_acls();
  SystemCall<> make_guarded();
  SystemCall<> check_guarded(AclDirectory file);

  // Programs that look up and change names, defined in programs_names.cc.
  struct Directory {
    Node node;
    uint64_t number = NameCall::kTop;
  };
  SystemCall<> use_names();
  SystemCall<Directory> enter(NameTestDirectory* room);
  SystemCall<Directory> walk(NameTestDirectory* room, Directory from);
  SystemCall<> use_name(NameTestDirectory* room, Directory top);
  NameCall& begin_call(NameTestDirectory* room, NameCall call);
  // Records a call's result. An outage error ends the program; the model checks all other errors.
  mount::ErrnoResult<> end_call(NameCall& call, int error);
  // Looks up `name`, and records the call. Returns null if the name does not exist.
  SystemCall<Node> look_up(NameTestDirectory* room, Directory directory, std::string name);
  SystemCall<> make_name(NameTestDirectory* room, Directory directory, std::string name);
  SystemCall<Node> create_file(Node directory, std::string name);
  SystemCall<> list(NameTestDirectory* room, Directory directory, bool descends);
  SystemCall<> audit_name_directory(NameTestDirectory* room);

  Env& env_;
  MeasuredKernel& kernel_;
  MountRecord& record_;
  const ProcessTraits traits_;
  Random random_;
  bool holds_locks_long_ = false;
  std::vector<ChangeTimes*> unconfirmed_;
};

}  // namespace dogfs::sim::posix
