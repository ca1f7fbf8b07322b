// Programs: on ledgers, under locks.

#include <cerrno>
#include <cstring>
#include <utility>

#include "sim/run/workloads/mounts/programs.h"

namespace dogfs::sim::posix {
namespace {

constexpr uint64_t kCounterBytes = sizeof(uint64_t);
constexpr Duration kLockPatience = 2s;
// Far longer than the claim of a dead mount lasts.
constexpr Duration kLocksEndWithin = 40s;

size_t counters_of(const Ledger& ledger) { return ledger.uses_flock ? 1 : ledger.counters.size(); }

// Shows the faults that aim at "mount:writing" their victim. It ends with a killed process, too.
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
  Ledger* ledger = &any_of(record_.ledgers, random_);
  return with_file(*ledger, kUpdates, false, [this, ledger](Descriptor file, Instant) {
    return update_counters(ledger, std::move(file));
  });
}

// The file stays open, so the kernel has its pages from the section before.
SystemCall<> Programs::update_counters(Ledger* ledger, Descriptor file) {
  for (uint64_t sections = random_.between(1, 4); sections > 0; --sections) {
    const size_t counter = random_.below(counters_of(*ledger));
    const bool writes = random_.chance(3, 4);
    const Duration patience = random_.chance(1, 5) ? 0s : kLockPatience;
    const auto used = co_await use_counter(ledger, file, counter, writes, patience);
    if (!used && used.error() != EAGAIN && used.error() != EINTR) co_return used;
    if (!used) count("mount_locks_refused");
    co_await rest(100ms);
  }
  co_return mount::Outcome<>();
}

Task<> Programs::rest_under_lock() { return rest(holds_locks_long_ ? 1200ms : 50ms); }

// The last fsync tells whether the lock was held to its end.
SystemCall<> Programs::use_counter(Ledger* ledger, Descriptor file, size_t counter, bool writes,
                                   Duration patience) {
  const uint64_t offset = counter * kCounterBytes;
  metadata::FileLock lock{
      .whole = ledger->uses_flock,
      .type = writes ? metadata::LockType::kExclusive : metadata::LockType::kShared,
      .first = offset,
      .last = ledger->uses_flock ? UINT64_MAX : offset + kCounterBytes - 1};
  CO_TRY_VOID(co_await kernel_.lock(file, lock, patience));
  Section& section = ledger->counters[counter].enter({traits_.mount, writes, record_.now()});
  CO_TRY(bytes, co_await kernel_.read(file, offset, kCounterBytes));
  bytes.resize(kCounterBytes);
  std::memcpy(&section.saw.emplace(), bytes.data(), kCounterBytes);
  co_await rest_under_lock();
  if (writes) {
    section.wrote = record_.next_number();
    std::memcpy(bytes.data(), &section.wrote, kCounterBytes);
    CO_TRY_VOID(co_await kernel_.write(file, offset, Buffer::take(std::move(bytes))));
    const WritingMark mark(traits_);
    co_await rest_under_lock();
  }
  if (writes && random_.chance(1, 2)) {
    CO_TRY_VOID(co_await kernel_.sync(file));
    section.confirmed = true;
  }
  const Instant unlocking = record_.now();
  lock.type = metadata::LockType::kUnlocked;
  CO_TRY_VOID(co_await kernel_.lock(file, lock, 0s));
  if (random_.chance(1, 2)) co_await rest(300ms);
  CO_TRY_VOID(co_await kernel_.sync(file));
  section.held_until = unlocking;
  section.confirmed = writes;
  count("mount_locks");
  co_return mount::Outcome<>();
}

SystemCall<> Programs::audit_ledger(Ledger* ledger, Descriptor file) {
  for (size_t counter = 0; counter < counters_of(*ledger); ++counter) {
    const auto used = co_await use_counter(ledger, file, counter, true, kLocksEndWithin);
    if (used) continue;
    if (used.error() != EINTR) co_return used;
    record_.violations.add({.oracle = Oracle::kExpiry, .limit = limit_text(kLocksEndWithin)},
                           "all mounts have ended, and {} stays locked", ledger->path());
  }
  co_return mount::Outcome<>();
}

}  // namespace dogfs::sim::posix
