#pragma once
// CacheBudget: decides whether the new files of one data directory are written through the page
// cache. Filling the cache is usually cheap. But a virtual machine that returns free memory to its
// host pays a fault in the host for each new page, which can double the CPU time of a put.
//
// Writes run up a debt for their CPU time beyond the usual. Reads repay it, because they profit
// from the cache, and so does the passing of time. Thread-safe.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>

namespace dogfs::net {

class CacheBudget {
 public:
  using Clock = std::chrono::steady_clock;

  // Records a write through the page cache, and the CPU time that it took.
  void charge_write(uint64_t bytes, Clock::duration cpu_time, Clock::time_point now);
  void credit_read(uint64_t bytes) { read_bytes_.fetch_add(bytes, std::memory_order_relaxed); }

  // Whether a new file should bypass the page cache. A file whose pages are not kept after its sync
  // does so at a much smaller debt.
  bool is_spent(bool keeps_pages, Clock::time_point now);

 private:
  void apply_credits(Clock::time_point now);  // the caller holds the mutex

  std::atomic<uint64_t> read_bytes_ = 0;  // not yet credited
  std::mutex mutex_;
  std::chrono::duration<double> debt_{};
  bool spent_ = false;  // from reaching the limit until the debt is repaid
  Clock::time_point credited_at_;
};

}  // namespace dogfs::net
