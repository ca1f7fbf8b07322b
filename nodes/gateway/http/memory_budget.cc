#include "nodes/gateway/http/memory_budget.h"

#include <algorithm>

namespace dogfs::nodes {
namespace {

constexpr uint64_t kSmallShareMax = kListingMemory;
constexpr Duration kLineLimit = 20s;

}  // namespace

MemoryBudget::Share::~Share() {
  if (wanted_ > 0) budget_.line_.remove(this);
  budget_.used_ -= bytes();
  budget_.serve_line();
}

Task<Result<void>> MemoryBudget::Share::reserve(uint64_t bytes, bool anonymous) {
  if (bytes <= held_) co_return Result<void>();
  if (held_ > 0) {
    budget_.used_ += bytes - std::exchange(held_, bytes);
    co_return Result<void>();
  }
  wanted_ = bytes;
  anonymous_ = anonymous;
  auto& line = budget_.line_;
  line.insert(anonymous ? line.end() : std::ranges::find(line, true, &Share::anonymous_), this);
  budget_.serve_line();
  if (held_ == 0) co_await turn_.wait_for(kLineLimit);
  if (held_ > 0) co_return Result<void>();
  wanted_ = 0;
  budget_.line_.remove(this);
  co_return fail(Code::kUnavailable,
                 "the gateway is busy with other transfers; try again, or give it more --memory");
}

bool MemoryBudget::Share::borrow(uint64_t bytes) {
  if (budget_.used_ + bytes > budget_.bytes_ / 2) return false;
  budget_.used_ += bytes;
  borrowed_ += bytes;
  return true;
}

// In order of arrival; only a small share passes a large one that has to wait.
void MemoryBudget::serve_line() {
  bool large_waits = false;
  bool user_waits = false;
  for (auto each = line_.begin(); each != line_.end();) {
    Share& share = **each;
    const bool small = share.wanted_ <= kSmallShareMax;
    const bool fits = used_ == 0 || used_ + share.wanted_ <= (small ? bytes_ : bytes_ / 8 * 7);
    if ((small && !fits) || (share.anonymous_ && user_waits && share.wanted_ > kSmallShareMax / 32))
      return;
    if (!small && (large_waits || !fits)) {
      large_waits = true;
      user_waits = user_waits || !share.anonymous_;
      ++each;
      continue;
    }
    share.held_ = std::exchange(share.wanted_, 0);
    used_ += share.held_;
    share.turn_.notify();
    each = line_.erase(each);
  }
}

}  // namespace dogfs::nodes
