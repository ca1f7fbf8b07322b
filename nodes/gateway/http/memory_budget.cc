#include "nodes/gateway/http/memory_budget.h"

#include <algorithm>

#include "core/base/check.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kSmallShareMax = kListingMemory;
constexpr Duration kQueueLimit = 20s;

uint64_t bytes_if_small(uint64_t bytes) { return bytes <= kSmallShareMax ? bytes : 0; }
uint64_t excess(uint64_t bytes, uint64_t limit) { return bytes - std::min(bytes, limit); }

}  // namespace

MemoryBudget::Reservation::~Reservation() {
  leave_queue();
  budget_.used_ -= bytes();
  budget_.used_by_small_ -= bytes_if_small(reserved_);
  budget_.charged_ -= charged_;
  budget_.usage_.remove(tenant_, bytes());
  budget_.serve_queue();
}

void MemoryBudget::Reservation::assign(Tenant tenant) {
  if (tenant == tenant_) return;
  budget_.usage_.remove(tenant_, bytes());
  tenant_ = std::move(tenant);
  budget_.usage_.add(tenant_, bytes());
}

Task<Result<void>> MemoryBudget::Reservation::reserve(uint64_t bytes) {
  if (bytes <= reserved_) co_return Result<void>();
  CHECK(!queued_since_);
  if (!cancelled_) {
    wanted_ = bytes;
    queued_since_ = budget_.env_.now();
    place_ = budget_.queue_.insert(budget_.queue_.end(), this);
    budget_.used_by_queued_ += this->bytes();
    budget_.serve_queue();
  }
  if (queued_since_) {
    budget_.shortage_.set();
    co_await turn_.wait_for(kQueueLimit);
  }
  if (bytes <= reserved_) co_return Result<void>();
  leave_queue();
  budget_.serve_queue();
  co_return fail(Code::kUnavailable,
                 "the gateway is busy with other transfers; try again, or give it more --memory");
}

bool MemoryBudget::Reservation::try_reserve(uint64_t bytes) {
  if (bytes <= reserved_) return true;
  wanted_ = bytes;
  if (others_wait() || budget_.bytes_missing_for(*this) > 0) return false;
  budget_.grant(*this);
  return true;
}

void MemoryBudget::Reservation::shrink(uint64_t bytes) {
  CHECK(!queued_since_);
  const uint64_t kept = std::min(bytes, reserved_);
  const uint64_t freed = reserved_ - kept + std::exchange(borrowed_, 0);
  if (freed == 0) return;
  budget_.used_ -= freed;
  budget_.used_by_small_ =
      budget_.used_by_small_ - bytes_if_small(reserved_) + bytes_if_small(kept);
  budget_.usage_.remove(tenant_, freed);
  reserved_ = kept;
  budget_.serve_queue();
}

bool MemoryBudget::Reservation::borrow(uint64_t bytes) {
  if (!budget_.queue_.empty() || budget_.used_ + bytes > budget_.bytes_ / 2) return false;
  budget_.take(*this, bytes);
  borrowed_ += bytes;
  return true;
}

void MemoryBudget::Reservation::charge(uint64_t bytes) {
  const uint64_t more = excess(bytes, this->bytes());
  budget_.take(*this, more);
  budget_.charged_ += more;
  charged_ += more;
  if (budget_.overdraft() > 0) budget_.shortage_.set();
}

void MemoryBudget::Reservation::cancel() {
  cancelled_ = true;
  leave_queue();
  turn_.notify();
}

void MemoryBudget::Reservation::leave_queue() {
  if (!std::exchange(queued_since_, std::nullopt)) return;
  budget_.queue_.erase(place_);
  budget_.used_by_queued_ -= bytes();
}

void MemoryBudget::take(const Reservation& share, uint64_t bytes) {
  used_ += bytes;
  if (share.queued_since_) used_by_queued_ += bytes;
  usage_.add(share.tenant_, bytes);
}

void MemoryBudget::grant(Reservation& share) {
  take(share, share.wanted_ - share.reserved_);
  used_by_small_ = used_by_small_ - bytes_if_small(share.reserved_) + bytes_if_small(share.wanted_);
  share.reserved_ = share.wanted_;
}

// The tenant's load once this reservation is granted, so a huge request blocks no modest request.
TenantUsage::Load MemoryBudget::load_with(const Reservation& share) const {
  const TenantUsage::Load load = usage_.load(share.tenant_);
  const uint64_t more = share.wanted_ - share.reserved_;
  return {.of_user = load.of_user + more, .of_tenant = load.of_tenant + more};
}

// Within a tenant a growing reservation goes first, since it frees its memory only afterwards.
bool MemoryBudget::has_priority_over(const Reservation& a, const Reservation& b) const {
  if (a.tenant_ == b.tenant_) return a.reserved_ > 0 && b.reserved_ == 0;
  return load_with(a) < load_with(b);
}

MemoryBudget::Reservation* MemoryBudget::next_queued(bool large) const {
  Reservation* next = nullptr;
  for (Reservation* share : queue_)
    if ((share->wanted_ > kSmallShareMax) == large &&
        (next == nullptr || has_priority_over(*share, *next)))
      next = share;
  return next;
}

uint64_t MemoryBudget::bytes_missing_for(const Reservation& share) const {
  const bool first = usage_.load(share.tenant_).of_user == share.bytes();
  const bool large = share.wanted_ > kSmallShareMax;
  uint64_t left_free = first ? 0 : bytes_ / 32;
  if (large && share.reserved_ == 0) left_free = first ? bytes_ / 16 : bytes_ / 8;
  return excess(used_ + share.wanted_ - share.reserved_, bytes_ - left_free);
}

MemoryBudget::Reservation* MemoryBudget::next_admitted() const {
  Reservation* small = next_queued(false);
  Reservation* large = next_queued(true);
  const bool large_first =
      large != nullptr && (small == nullptr || !has_priority_over(*small, *large));
  Reservation* first = large_first ? large : small;
  // When no running request holds memory, none will come back. Then one reservation may exceed the
  // budget, or reservations that grow would wait for each other.
  if (first == nullptr || used_ == used_by_queued_ || bytes_missing_for(*first) == 0) return first;
  if (!large_first || small == nullptr || bytes_missing_for(*small) > 0) return nullptr;
  // Small reservations may overtake a large one only within an eighth of the budget. Otherwise they
  // would starve a lighter tenant's transfer, and repeated download rounds their own tenant's.
  const bool starves = (large->tenant_ != small->tenant_ || small->yielding_) &&
                       used_by_small_ + small->wanted_ > bytes_ / 8;
  return starves ? nullptr : small;
}

void MemoryBudget::serve_queue() {
  while (Reservation* share = next_admitted()) {
    // Another request is now first in the queue, and may need evictions of its own.
    if (queue_.size() > 1 && share->queued_since_ != env_.now()) shortage_.set();
    share->leave_queue();
    grant(*share);
    share->turn_.notify();
  }
}

std::vector<MemoryBudget::BlockedRequest> MemoryBudget::blocked_requests() const {
  std::vector<BlockedRequest> claims;
  for (const bool large : {false, true})
    if (const Reservation* share = next_queued(large))
      claims.push_back({.tenant = share->tenant_,
                        .bytes = share->wanted_ - share->reserved_,
                        .missing = bytes_missing_for(*share),
                        .since = share->queued_since_.value_or(env_.now())});
  return claims;
}

uint64_t MemoryBudget::overdraft() const {
  return std::min(excess(used_, bytes_), excess(charged_, bytes_ / 16));
}

}  // namespace dogfs::nodes
