// Chooses among the mounts' test programs, and defines their shared steps and the final check.

#include "sim/run/workloads/mounts/programs.h"

#include <cerrno>
#include <utility>

namespace dogfs::sim::posix {
namespace {

// The longest that the kernel caches an answer: MountOptions::cache_for, plus a margin for drift.
constexpr Duration kCachedForMax = 1020ms;
constexpr int kAuditAttempts = 5;
constexpr Duration kAuditPause = 500ms;

}  // namespace

Programs::Programs(Env& env, MeasuredKernel& kernel, MountRecord& record, ProcessTraits traits)
    : env_(env),
      kernel_(kernel),
      record_(record),
      traits_(traits),
      random_(env.random().fork("programs", traits.process)) {}

Task<> Programs::run_any() {
  struct Choice {
    std::string_view name;
    SystemCall<> (Programs::*run)();
    uint64_t percent;
  };
  static constexpr Choice kChoices[] = {{"editing a table", &Programs::edit_table, 27},
                                        {"reading a table", &Programs::read_any_table, 10},
                                        {"copying a range", &Programs::copy_table, 3},
                                        {"appending", &Programs::append_to_journal, 8},
                                        {"writing a log", &Programs::write_log, 4},
                                        {"following a log", &Programs::follow_any_log, 7},
                                        {"updating a ledger", &Programs::update_ledger, 10},
                                        {"replacing a document", &Programs::replace_document, 6},
                                        {"reading a document", &Programs::read_any_document, 7},
                                        {"using attributes", &Programs::use_notes, 4},
                                        {"changing names", &Programs::use_names, 9},
                                        {"using ACLs", &Programs::use_acls, 3},
                                        {"overstepping", &Programs::try_forbidden_access, 2}};
  const Choice* choice = kChoices;
  for (uint64_t drawn = random_.below(100); drawn >= choice->percent; ++choice)
    drawn -= choice->percent;
  if (random_.chance(1, 30)) kernel_.shrink();
  const Instant began = record_.now();
  const auto outcome = co_await (this->*choice->run)();
  if (!outcome) env_.log().info("{} ends with errno {}", choice->name, outcome.error());
  record_.check_program_outcome(fmt::format("{} on mount {}", choice->name, traits_.mount), began,
                                outcome);
}

Task<> Programs::run_holder(Duration hold_max) {
  const Instant began = record_.now();
  const Duration hold = hold_max * static_cast<int64_t>(random_.between(1, 4)) / 4;
  const auto outcome = co_await read_document(&any_of(record_.documents, random_), hold);
  record_.check_program_outcome(fmt::format("holding a document on mount {}", traits_.mount), began,
                                outcome);
}

Task<> Programs::run_locker() {
  holds_locks_long_ = true;
  const Instant began = record_.now();
  const auto outcome = co_await update_ledger();
  record_.check_program_outcome(fmt::format("holding locks on mount {}", traits_.mount), began,
                                outcome);
}

SystemCall<Node> Programs::find(TestPath place) {
  CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), place.bucket));
  co_return co_await kernel_.look_up(bucket, place.name);
}

SystemCall<Descriptor> Programs::open(TestPath place, mount::OpenMode mode, bool creates) {
  CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), place.bucket));
  co_return co_await kernel_.open(bucket, place.name, {traits_.process, mode, creates});
}

SystemCall<> Programs::with_file(TestPath place, mount::OpenMode mode, bool creates,
                                 FileWork work) {
  const Instant opening = record_.now();
  CO_TRY(file, co_await open(std::move(place), mode, creates));
  // Consumes the error of an earlier lost write by an fsync, so that this program is not blamed.
  const std::pair<uint64_t, uint64_t> here{traits_.mount, file.node->number};
  if (mode.writes && record_.failed_closes.contains(here) && co_await kernel_.sync(file))
    record_.failed_closes.erase(here);
  const auto worked = co_await work(file, opening);
  const auto closed = co_await kernel_.close(file);
  if (!closed) record_.failed_closes.insert(here);
  if (worked && closed) confirm();
  unconfirmed_.clear();
  co_return worked ? closed : worked;
}

SystemCall<> Programs::change(ChangeTimes* times, SystemCall<> call) {
  CO_TRY_VOID(co_await std::move(call));
  times->returned = record_.now();
  unconfirmed_.push_back(times);
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::sync(Descriptor file) {
  const bool closes_duplicate = random_.chance(1, 4);
  CO_TRY_VOID(co_await (closes_duplicate ? kernel_.flush(file) : kernel_.sync(file)));
  confirm();
  co_return mount::ErrnoResult<>();
}

void Programs::confirm() {
  record_.tally["mount_changes"] += unconfirmed_.size();
  for (ChangeTimes* times : std::exchange(unconfirmed_, {})) times->confirmed = record_.now();
}

Instant Programs::cached_since() { return record_.now() - kCachedForMax; }

Task<> Programs::sleep_randomly(Duration most) {
  return env_.sleep(Duration(random_.below(static_cast<uint64_t>(most.count()))));
}

Task<> Programs::insist(std::string path, bool demanded, std::function<SystemCall<>()> read) {
  mount::ErrnoResult<> outcome = co_await read();
  for (int attempt = 1; !outcome && attempt < kAuditAttempts; ++attempt) {
    co_await env_.sleep(kAuditPause);
    outcome = co_await read();
  }
  if (outcome) count("mount_files_audited");
  if (outcome || !demanded) co_return;
  record_.violations.add(Oracle::kDurability, "{} cannot be read at the end: errno {}", path,
                         outcome.error());
}

Task<> Programs::audit(bool demands_all) {
  for (CounterFile& ledger : record_.ledgers)
    co_await insist(ledger.path(), demands_all, [&] {
      return with_file(ledger, kUpdates, false,
                       [&](Descriptor file, Instant) { return audit_ledger(&ledger, file); });
    });
  for (InPlaceFile& table : record_.tables)
    co_await insist(table.path(), demands_all, [&] { return read_table(&table, {0, table.size}); });
  for (const CopiedFile& copy : record_.copies)
    co_await insist(copy.path(), demands_all, [&] { return read_copy(copy); });
  for (auto* all : {&record_.journals, &record_.logs})
    for (AppendOnlyFile& log : *all)
      co_await insist(log.path(), demands_all, [&] { return read_log(&log, 1, true); });
  for (Document& document : record_.documents)
    co_await insist(document.path(), demands_all, [&] { return read_document(&document, 0s); });
  co_await insist(record_.notes.path(), demands_all, [&] { return read_notes(); });
  for (const AclDirectory& file : record_.guarded)
    co_await insist("a guarded file", demands_all, [&] { return check_guarded(file); });
  for (NameTestDirectory& room : record_.name_directories)
    co_await insist(room.path(), demands_all, [&] { return audit_name_directory(&room); });
}

}  // namespace dogfs::sim::posix
