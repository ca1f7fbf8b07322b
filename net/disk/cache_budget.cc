#include "net/disk/cache_budget.h"

#include <algorithm>

#include "core/base/limits.h"

namespace dogfs::net {
namespace {

using CacheDebt = std::chrono::duration<double>;
using std::chrono::milliseconds;

// More than a write to the page cache takes when the memory is at hand.
constexpr CacheDebt kUsualWritePerMib = milliseconds(1);
// About the time in which a hard disk would read the bytes instead.
constexpr CacheDebt kReadCreditPerMib = milliseconds(4);
// So the cache is tried again after 25 s at most: it may have become cheap.
constexpr double kForgivenShareOfTime = 0.01;
// Enough for a burst of a few hundred MiB to be read back from memory.
constexpr CacheDebt kKeptPagesDebtMax = milliseconds(250);
constexpr CacheDebt kDroppedPagesDebtMax = milliseconds(25);

double in_mebibytes(uint64_t bytes) { return static_cast<double>(bytes) / limits::kMiB; }

}  // namespace

void CacheBudget::charge_write(uint64_t bytes, Clock::duration cpu_time, Clock::time_point now) {
  const std::scoped_lock lock(mutex_);
  apply_credits(now);
  const CacheDebt excess = cpu_time - in_mebibytes(bytes) * kUsualWritePerMib;
  debt_ = std::clamp(debt_ + excess, CacheDebt::zero(), kKeptPagesDebtMax);
  if (debt_ == kKeptPagesDebtMax) spent_ = true;
}

bool CacheBudget::is_spent(bool keeps_pages, Clock::time_point now) {
  const std::scoped_lock lock(mutex_);
  apply_credits(now);
  return spent_ || (!keeps_pages && debt_ > kDroppedPagesDebtMax);
}

void CacheBudget::apply_credits(Clock::time_point now) {
  now = std::max(now, credited_at_);  // threads read the clock before they get the mutex
  debt_ -= in_mebibytes(read_bytes_.exchange(0, std::memory_order_relaxed)) * kReadCreditPerMib;
  debt_ -= kForgivenShareOfTime * (now - credited_at_);
  debt_ = std::max(debt_, CacheDebt::zero());
  if (debt_ == CacheDebt::zero()) spent_ = false;
  credited_at_ = now;
}

}  // namespace dogfs::net
