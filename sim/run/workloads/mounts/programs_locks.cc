// The test programs that update counters under file locks.

#include <cerrno>
#include <cstring>
#include <tuple>
#include <utility>

#include "sim/run/workloads/mounts/programs.h"

namespace dogfs::sim::posix {
namespace {

constexpr uint64_t kCounterBytes = sizeof(uint64_t);
// The bytes of lock range per counter. Every lock on a counter includes the range's middle byte.
constexpr uint64_t kLockZoneBytes = 21;
constexpr Duration kLockPatience = 2s;
// Far longer than the lease of a dead mount lasts.
constexpr Duration kLocksEndWithin = 40s;

size_t counters_of(const CounterFile& ledger) {
  return ledger.uses_flock ? 1 : ledger.counters.size();
}

// Marks a mount as a victim for "mount:writing" faults. Killing the process also removes the mark.
class WritingMark {
 public:
  explicit WritingMark(const ProcessTraits& traits) : mounts_(traits.writing_mounts) {
    if (mounts_ != nullptr) mark_ = mounts_->insert(traits.host);
  }
  ~WritingMark() {
    if (mounts_ != nullptr) mounts_->erase(mark_);
  }
  WritingMark(const WritingMark&) = delete;
  WritingMark& operator=(const WritingMark&) = delete;

 private:
  std::multiset<std::string>* const mounts_;
  std::multiset<std::string>::iterator mark_;
};

}  // namespace

SystemCall<> Programs::update_ledger() {
  CounterFile* ledger = &any_of(record_.ledgers, random_);
  return with_file(*ledger, kUpdates, false, [this, ledger](Descriptor file, Instant) {
    return update_counters(ledger, std::move(file));
  });
}

// Runs a few critical sections on one descriptor, so that pages stay cached between them.
SystemCall<> Programs::update_counters(CounterFile* ledger, Descriptor file) {
  for (uint64_t sections = random_.between(1, 4); sections > 0; --sections) {
    const size_t counter = random_.below(counters_of(*ledger));
    const bool writes = random_.chance(3, 4);
    const Duration patience = random_.chance(1, 5) ? 0s : kLockPatience;
    const auto used = co_await use_counter(ledger, file, counter, writes, patience);
    if (!used && used.error() != EAGAIN && used.error() != EINTR) co_return used;
    if (!used) count("mount_locks_refused");
    co_await sleep_randomly(100ms);
  }
  co_return mount::ErrnoResult<>();
}

Task<> Programs::sleep_under_lock() { return sleep_randomly(holds_locks_long_ ? 1200ms : 50ms); }

// Locks from the middle byte of `zone` to one of its ends. Sometimes then splits that lock, by
// unlocking an inner part or making it shared.
SystemCall<> Programs::lock_counter(Descriptor file, metadata::FileLock zone, Duration patience) {
  if (zone.whole) co_return co_await kernel_.lock(file, zone, patience);
  metadata::FileLock range = zone;
  (random_.chance(1, 2) ? range.first : range.last) = zone.first + kLockZoneBytes / 2;
  CO_TRY_VOID(co_await kernel_.lock(file, range, patience));
  if (random_.chance(1, 2)) co_return mount::ErrnoResult<>();
  range.first = random_.between(range.first + 1, range.last - 1);
  range.last = random_.between(range.first, range.last - 1);
  range.type = random_.chance(2, 3) ? metadata::LockType::kUnlocked : metadata::LockType::kShared;
  CO_TRY_VOID(co_await kernel_.lock(file, range, 0s));
  count("mount_locks_split");
  co_return mount::ErrnoResult<>();
}

// Uses stat(2) alone, as SQLite looks for a journal: open(2) would renew the caches.
SystemCall<uint64_t> Programs::journal_length(TestPath journal) {
  const auto node = co_await find(std::move(journal));
  if (!node && node.error() == ENOENT) co_return 0;
  CO_TRY_VOID(node);
  CO_TRY(stat, co_await kernel_.stat(*node));
  co_return stat.length;
}

// Reads the length of a lock's side file. A writer then extends it, or replaces it by a rename.
SystemCall<> Programs::use_journal(TestPath journal, CriticalSection* section) {
  CO_TRY(length, co_await journal_length(journal));
  section->saw = length;
  count("mount_lock_journals");
  if (!section->exclusive) co_return mount::ErrnoResult<>();
  const WritingMark mark(traits_);
  co_await sleep_under_lock();
  section->wrote = record_.next_number();
  TestPath written = journal;
  if (random_.chance(1, 3)) written.name += fmt::format("-draft-{}", section->wrote);
  CO_TRY_VOID(co_await with_file(written, kUpdates, true, [&](Descriptor file, Instant) {
    return kernel_.write(std::move(file), section->wrote - 1, Buffer::take(std::string("j")));
  }));
  if (written.name != journal.name) {
    CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), journal.bucket));
    CO_TRY_VOID(co_await kernel_.rename(bucket, written.name, bucket, journal.name, false));
  }
  section->confirmed = true;
  co_return mount::ErrnoResult<>();
}

// Reads or updates a counter under its lock. A final fsync tells whether the lock held throughout.
SystemCall<> Programs::use_counter(CounterFile* ledger, Descriptor file, size_t counter,
                                   bool writes, Duration patience) {
  const uint64_t offset = counter * kCounterBytes;
  metadata::FileLock lock{
      .whole = ledger->uses_flock,
      .type = writes ? metadata::LockType::kExclusive : metadata::LockType::kShared,
      .first = counter * kLockZoneBytes,
      .last = ledger->uses_flock ? UINT64_MAX : (counter + 1) * kLockZoneBytes - 1};
  const bool uses_journal = random_.chance(1, 2);
  // Caches the side file's length before locking, to test that the lock drops that stale value.
  if (uses_journal) std::ignore = co_await journal_length(ledger->journal(counter));
  CO_TRY_VOID(co_await lock_counter(file, lock, patience));
  CriticalSection& section =
      ledger->counters[counter].enter({traits_.mount, writes, record_.now()});
  CriticalSection& beside = ledger->journals[counter].enter(section);
  if (uses_journal) CO_TRY_VOID(co_await use_journal(ledger->journal(counter), &beside));
  CO_TRY(bytes, co_await (random_.chance(1, 3) ? kernel_.send_file(file, offset, kCounterBytes)
                                               : kernel_.read(file, offset, kCounterBytes)));
  bytes.resize(kCounterBytes);
  std::memcpy(&section.saw.emplace(), bytes.data(), kCounterBytes);
  co_await sleep_under_lock();
  if (writes) {
    section.wrote = record_.next_number();
    std::memcpy(bytes.data(), &section.wrote, kCounterBytes);
    CO_TRY_VOID(co_await kernel_.write(file, offset, Buffer::take(std::move(bytes))));
    const WritingMark mark(traits_);
    co_await sleep_under_lock();
  }
  if (writes && random_.chance(1, 2)) {
    CO_TRY_VOID(co_await kernel_.sync(file));
    section.confirmed = true;
  }
  const Instant unlocking = record_.now();
  lock.type = metadata::LockType::kUnlocked;
  CO_TRY_VOID(co_await kernel_.lock(file, lock, 0s));
  if (random_.chance(1, 2)) co_await sleep_randomly(300ms);
  CO_TRY_VOID(co_await kernel_.sync(file));
  section.held_until = beside.held_until = unlocking;
  section.confirmed = writes;
  count("mount_locks");
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::audit_ledger(CounterFile* ledger, Descriptor file) {
  for (size_t counter = 0; counter < counters_of(*ledger); ++counter) {
    const auto used = co_await use_counter(ledger, file, counter, true, kLocksEndWithin);
    if (used) continue;
    if (used.error() != EINTR) co_return used;
    record_.violations.add({.oracle = Oracle::kExpiry, .limit = limit_text(kLocksEndWithin)},
                           "all mounts have ended, and {} stays locked", ledger->path());
  }
  co_return mount::ErrnoResult<>();
}

}  // namespace dogfs::sim::posix
