#pragma once
// MemoryBudget: the memory that the requests of a gateway may hold together. A request reserves its
// share before it moves bytes, and is queued while there is no room. The tenant that holds least is
// served first. Large shares leave a part free for small requests, and every tenant leaves a part
// free for the first request of another. Owned by the HttpServer; one thread.

#include <list>
#include <optional>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/env/event.h"
#include "nodes/gateway/http/tenant.h"

namespace dogfs::nodes {

// The most that one upload, download or listing holds while it runs.
inline constexpr uint64_t kUploadMemory = 10 * limits::kMiB;
inline constexpr uint64_t kDownloadMemory = 5 * limits::kMiB;
inline constexpr uint64_t kListingMemory = 4 * limits::kMiB;
// So a page of a listing ends early when its keys have so many bytes in XML.
inline constexpr uint64_t kListedKeyBytesMax = kListingMemory / 8;

class MemoryBudget {
 public:
  // `shortage` is set whenever there is a new claim or the budget is overdrawn. It outlives this.
  MemoryBudget(Env& env, uint64_t bytes, Event& shortage)
      : env_(env), bytes_(bytes), shortage_(shortage) {}

  // The memory of one request; given back when it is destroyed. The budget outlives it.
  class Share {
   public:
    Share(MemoryBudget& budget, Tenant tenant)
        : budget_(budget), tenant_(std::move(tenant)), turn_(budget.env_) {}
    ~Share();
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // From now on the share counts for this tenant.
    void assign(Tenant tenant);
    // Grows to so many bytes; one call at a time. kUnavailable: it was queued for too long, or
    // cancel() was called.
    Task<Result<void>> reserve(uint64_t bytes);
    // Grows to so many bytes only if that needs no waiting.
    bool try_reserve(uint64_t bytes);
    // Gives back all but so many reserved bytes.
    void shrink(uint64_t bytes);
    // So many more, if the budget is mostly free; for memory that is useful but not needed.
    bool borrow(uint64_t bytes);
    // Grows to so many bytes at once, even beyond the budget: for memory that is allocated already.
    void charge(uint64_t bytes);
    void cancel();
    // It holds memory only for short rounds, whatever its client does (download.h).
    void set_yielding(bool yielding) { yielding_ = yielding; }

    const Tenant& tenant() const { return tenant_; }
    uint64_t bytes() const { return reserved_ + borrowed_ + charged_; }
    uint64_t charged() const { return charged_; }
    bool yielding() const { return yielding_; }
    bool cancelled() const { return cancelled_; }
    bool others_wait() const { return budget_.waiting() > 0; }
    // Absent: it is not queued.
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
    std::list<Share*>::iterator place_;
    bool cancelled_ = false;
    bool yielding_ = false;
    Event turn_;
  };

  // A request whose turn it is, and for which there is no room.
  struct Claim {
    Tenant tenant;
    uint64_t bytes = 0;    // that it asks for
    uint64_t missing = 0;  // bytes that others have to give back first
    Instant since;
  };
  // The next small and the next large request.
  std::vector<Claim> claims() const;
  // The charged bytes that have to be given back, because they overdraw the budget too far.
  uint64_t overdraft() const;

  uint64_t used() const { return used_; }
  size_t waiting() const { return queue_.size(); }

 private:
  Usage::Load load_with(const Share& share) const;
  bool goes_before(const Share& a, const Share& b) const;
  Share* next_queued(bool large) const;
  uint64_t missing_for(const Share& share) const;
  Share* next_admitted() const;
  void serve_queue();
  void grant(Share& share);
  void take(const Share& share, uint64_t bytes);

  Env& env_;
  const uint64_t bytes_;
  Event& shortage_;
  uint64_t used_ = 0;
  uint64_t used_by_small_ = 0;   // reserved bytes of small shares
  uint64_t used_by_queued_ = 0;  // bytes of shares that wait to grow
  uint64_t charged_ = 0;
  Usage usage_;
  std::list<Share*> queue_;  // in order of arrival
};

}  // namespace dogfs::nodes
