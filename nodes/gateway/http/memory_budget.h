#pragma once
// MemoryBudget: the memory that the requests of a gateway may hold together. A request reserves
// memory before it moves bytes, and is queued while too little is free. The tenant that holds least
// is served first. Large reservations leave a part free for small requests, and every tenant leaves
// a part free for the first request of another. Owned by the HttpServer; one thread.

#include <list>
#include <optional>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/env/event.h"
#include "nodes/gateway/http/tenant.h"

namespace dogfs::nodes {

// The most memory that one upload, download or listing holds while it runs.
inline constexpr uint64_t kUploadMemory = 10 * limits::kMiB;
inline constexpr uint64_t kDownloadMemory = 5 * limits::kMiB;
inline constexpr uint64_t kListingMemory = 4 * limits::kMiB;

class MemoryBudget {
 public:
  // `shortage` is set when a request is blocked or the budget is overdrawn. It must outlive this.
  MemoryBudget(Env& env, uint64_t bytes, Event& shortage)
      : env_(env), bytes_(bytes), shortage_(shortage) {}

  // The memory of one request; given back when it is destroyed. The budget outlives it.
  class Reservation {
   public:
    Reservation(MemoryBudget& budget, Tenant tenant)
        : budget_(budget), tenant_(std::move(tenant)), turn_(budget.env_) {}
    ~Reservation();
    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;

    // Accounts the reservation to this tenant from now on.
    void assign(Tenant tenant);
    // Grows the reservation to `bytes`; one call at a time. kUnavailable: it was queued for too
    // long, or cancel() was called.
    Task<Result<void>> reserve(uint64_t bytes);
    // Grows the reservation to `bytes`, but only if that needs no waiting.
    bool try_reserve(uint64_t bytes);
    // Shrinks the reservation to `bytes`.
    void shrink(uint64_t bytes);
    // Takes `bytes` more if the budget is mostly free; for memory that is useful but not needed.
    bool borrow(uint64_t bytes);
    // Grows to so many bytes at once, even beyond the budget: for memory that is allocated already.
    void charge(uint64_t bytes);
    void cancel();
    // Marks a request that holds memory only briefly, however slow its client is (download.h).
    void set_yielding(bool yielding) { yielding_ = yielding; }

    const Tenant& tenant() const { return tenant_; }
    uint64_t bytes() const { return reserved_ + borrowed_ + charged_; }
    uint64_t charged() const { return charged_; }
    bool yielding() const { return yielding_; }
    bool cancelled() const { return cancelled_; }
    bool others_wait() const { return budget_.waiting() > 0; }
    // Returns nothing unless the request is queued for memory.
    std::optional<Instant> queued_since() const { return queued_since_; }

   private:
    friend class MemoryBudget;
    void leave_queue();

    MemoryBudget& budget_;
    Tenant tenant_;
    uint64_t reserved_ = 0;
    uint64_t borrowed_ = 0;
    uint64_t charged_ = 0;
    uint64_t wanted_ = 0;  // the next value of reserved_, while it is queued
    std::optional<Instant> queued_since_;
    std::list<Reservation*>::iterator place_;
    bool cancelled_ = false;
    bool yielding_ = false;
    Event turn_;
  };

  // A request that is next in the queue, but does not fit in the free memory.
  struct BlockedRequest {
    Tenant tenant;
    uint64_t bytes = 0;    // the memory that the request asks for
    uint64_t missing = 0;  // bytes that others have to give back first
    Instant since;
  };
  // Returns the next small and the next large request that wait for memory.
  std::vector<BlockedRequest> blocked_requests() const;
  // The bytes taken by charge() that must be freed, because they exceed the budget by too much.
  uint64_t overdraft() const;

  uint64_t used() const { return used_; }
  size_t waiting() const { return queue_.size(); }

 private:
  TenantUsage::Load load_with(const Reservation& share) const;
  bool has_priority_over(const Reservation& a, const Reservation& b) const;
  Reservation* next_queued(bool large) const;
  uint64_t bytes_missing_for(const Reservation& share) const;
  Reservation* next_admitted() const;
  void serve_queue();
  void grant(Reservation& share);
  void take(const Reservation& share, uint64_t bytes);

  Env& env_;
  const uint64_t bytes_;
  Event& shortage_;
  uint64_t used_ = 0;
  uint64_t used_by_small_ = 0;   // bytes held by small reservations
  uint64_t used_by_queued_ = 0;  // bytes held by reservations that wait to grow
  uint64_t charged_ = 0;
  TenantUsage usage_;
  std::list<Reservation*> queue_;  // in order of arrival
};

}  // namespace dogfs::nodes
