#include "nodes/gateway/http/eviction.h"

#include <algorithm>
#include <tuple>

namespace dogfs::nodes {
namespace {

// The lag that is tolerated of a tenant above its fair share, and of any other tenant.
constexpr Duration kStalledAfter = 500ms;
constexpr Duration kSlowAfter = 5s;
// After this time in the queue, a user also displaces transfers that keep up with the modest rate.
constexpr Duration kPreemptAfter = 5s;

Duration delay_of(const Occupant& occupant) {
  return occupant.lag.value_or(occupant.queued.value_or(Duration()));
}

bool lags(const Occupant& occupant, Duration least) {
  return occupant.lag && *occupant.lag >= least;
}

// The most delayed connection of the heaviest tenant, among the eligible connections; or null.
// Idle connections go before requests.
Occupant* choose_victim(std::span<Occupant> occupants, const Usage& usage, auto eligible) {
  Occupant* victim = nullptr;
  std::tuple<Usage::Load, bool, Duration> worst;
  for (Occupant& occupant : occupants) {
    if (occupant.evicted || !eligible(occupant)) continue;
    const std::tuple rank(usage.load(occupant.tenant), !occupant.in_request, delay_of(occupant));
    if (victim != nullptr && rank <= worst) continue;
    victim = &occupant;
    worst = rank;
  }
  return victim;
}

// The memory of a snapshot, apart from the bytes that evicted connections will give back.
struct Holdings {
  explicit Holdings(std::span<const Occupant> occupants) {
    for (const Occupant& occupant : occupants)
      if (occupant.evicted)
        returning += occupant.bytes;
      else
        usage.add(occupant.tenant, occupant.bytes);
  }
  void evict_until(std::span<Occupant> occupants, uint64_t bytes, auto eligible) {
    while (returning < bytes) {
      Occupant* victim = choose_victim(occupants, usage, [&](const Occupant& occupant) {
        return occupant.bytes > 0 && !occupant.yielding && eligible(occupant);
      });
      if (victim == nullptr) return;
      victim->evicted = true;
      returning += victim->bytes;
      usage.remove(victim->tenant, victim->bytes);
    }
  }

  Usage usage;
  uint64_t returning = 0;
};

}  // namespace

std::optional<Tenant> evict_for_connections(std::span<Occupant> occupants, size_t limit) {
  Usage usage;
  size_t open = 0;
  for (const Occupant& occupant : occupants) {
    usage.add(occupant.tenant, occupant.evicted ? 0 : 1);
    open += occupant.evicted ? 0 : 1;
  }
  for (; open > limit; --open) {
    const Tenant& heaviest = std::ranges::max_element(occupants, {}, [&](const Occupant& occupant) {
                               return usage.load(occupant.tenant);
                             })->tenant;
    const Usage::Load most = usage.load(heaviest);
    const bool dominated = most.of_user > limit / 16;
    Occupant* victim = choose_victim(occupants, usage, [&](const Occupant& occupant) {
      const Usage::Load load = usage.load(occupant.tenant);
      if (dominated && load.of_user * 2 > most.of_user && load.of_tenant * 2 > most.of_tenant)
        return delay_of(occupant) >= kStalledAfter;
      return lags(occupant, kSlowAfter) && !(dominated && occupant.in_request);
    });
    if (victim == nullptr) return heaviest;
    victim->evicted = true;
    usage.remove(victim->tenant, 1);
  }
  return std::nullopt;
}

void evict_for_claim(std::span<Occupant> occupants, const MemoryBudget::Claim& claim,
                     Duration waited) {
  const bool preempts = waited >= kPreemptAfter && !claim.tenant.anonymous();
  Holdings holdings(occupants);
  holdings.evict_until(occupants, claim.missing, [&](const Occupant& occupant) {
    return lags(occupant, preempts ? Duration() : kStalledAfter) &&
           holdings.usage.exceeds(occupant.tenant, claim.tenant, claim.bytes);
  });
}

void evict_slow_for_claim(std::span<Occupant> occupants, const MemoryBudget::Claim& claim) {
  Holdings holdings(occupants);
  const uint64_t bytes = std::min(claim.missing, holdings.returning + 1);
  holdings.evict_until(occupants, bytes, [&](const Occupant& occupant) {
    if (occupant.tenant == claim.tenant && !claim.tenant.anonymous() &&
        occupant.crawl_lag < kSlowAfter)
      return false;
    return lags(occupant, kSlowAfter) &&
           holdings.usage.load(occupant.tenant) >= holdings.usage.load(claim.tenant);
  });
}

void evict_for_overdraft(std::span<Occupant> occupants, uint64_t bytes) {
  Holdings(occupants).evict_until(occupants, bytes, [](const Occupant& occupant) {
    return occupant.charged > 0 && occupant.lag.has_value();
  });
}

}  // namespace dogfs::nodes
