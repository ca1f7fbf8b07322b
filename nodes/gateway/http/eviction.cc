#include "nodes/gateway/http/eviction.h"

#include <algorithm>
#include <tuple>

namespace dogfs::nodes {
namespace {

// How far a client may lag before eviction: if its user is above the fair share, and otherwise.
constexpr Duration kStalledAfter = 500ms;
constexpr Duration kSlowAfter = 5s;
// A request that has waited this long for memory may also evict transfers that are not lagging.
constexpr Duration kPreemptAfter = 5s;

Duration delay_of(const ConnectionUsage& occupant) {
  return occupant.lag.value_or(occupant.queued.value_or(Duration()));
}

bool is_lagging(const ConnectionUsage& occupant, Duration least) {
  return occupant.lag && *occupant.lag >= least;
}

// The most delayed connection of the heaviest tenant, among the eligible connections; or null.
// Idle connections go before requests.
ConnectionUsage* choose_victim(std::span<ConnectionUsage> occupants, const TenantUsage& usage,
                               auto eligible) {
  ConnectionUsage* victim = nullptr;
  std::tuple<TenantUsage::Load, bool, Duration> worst;
  for (ConnectionUsage& occupant : occupants) {
    if (occupant.evicted || !eligible(occupant)) continue;
    const std::tuple rank(usage.load(occupant.tenant), !occupant.in_request, delay_of(occupant));
    if (victim != nullptr && rank <= worst) continue;
    victim = &occupant;
    worst = rank;
  }
  return victim;
}

// The connections' memory use, without the bytes that evicted connections will give back.
struct MemoryUsageSnapshot {
  explicit MemoryUsageSnapshot(std::span<const ConnectionUsage> occupants) {
    for (const ConnectionUsage& occupant : occupants)
      if (occupant.evicted)
        returning += occupant.bytes;
      else
        usage.add(occupant.tenant, occupant.bytes);
  }
  void evict_until(std::span<ConnectionUsage> occupants, uint64_t bytes, auto eligible) {
    while (returning < bytes) {
      ConnectionUsage* victim =
          choose_victim(occupants, usage, [&](const ConnectionUsage& occupant) {
            return occupant.bytes > 0 && !occupant.yielding && eligible(occupant);
          });
      if (victim == nullptr) return;
      victim->evicted = true;
      returning += victim->bytes;
      usage.remove(victim->tenant, victim->bytes);
    }
  }

  TenantUsage usage;
  uint64_t returning = 0;
};

}  // namespace

std::optional<Tenant> evict_for_connections(std::span<ConnectionUsage> occupants, size_t limit) {
  TenantUsage usage;
  size_t open = 0;
  for (const ConnectionUsage& occupant : occupants) {
    usage.add(occupant.tenant, occupant.evicted ? 0 : 1);
    open += occupant.evicted ? 0 : 1;
  }
  for (; open > limit; --open) {
    const Tenant& heaviest =
        std::ranges::max_element(occupants, {}, [&](const ConnectionUsage& occupant) {
          return usage.load(occupant.tenant);
        })->tenant;
    const TenantUsage::Load most = usage.load(heaviest);
    const bool dominated = most.of_user > limit / 16;
    ConnectionUsage* victim = choose_victim(occupants, usage, [&](const ConnectionUsage& occupant) {
      const TenantUsage::Load load = usage.load(occupant.tenant);
      if (dominated && load.of_user * 2 > most.of_user && load.of_tenant * 2 > most.of_tenant)
        return delay_of(occupant) >= kStalledAfter;
      return is_lagging(occupant, kSlowAfter) && !(dominated && occupant.in_request);
    });
    if (victim == nullptr) return heaviest;
    victim->evicted = true;
    usage.remove(victim->tenant, 1);
  }
  return std::nullopt;
}

void evict_for_waiter(std::span<ConnectionUsage> occupants,
                      const MemoryBudget::BlockedRequest& claim, Duration waited) {
  const bool preempts = waited >= kPreemptAfter && !claim.tenant.anonymous();
  MemoryUsageSnapshot holdings(occupants);
  holdings.evict_until(occupants, claim.missing, [&](const ConnectionUsage& occupant) {
    return is_lagging(occupant, preempts ? Duration() : kStalledAfter) &&
           holdings.usage.exceeds(occupant.tenant, claim.tenant, claim.bytes);
  });
}

void evict_slow_for_waiter(std::span<ConnectionUsage> occupants,
                           const MemoryBudget::BlockedRequest& claim) {
  MemoryUsageSnapshot holdings(occupants);
  const uint64_t bytes = std::min(claim.missing, holdings.returning + 1);
  holdings.evict_until(occupants, bytes, [&](const ConnectionUsage& occupant) {
    if (occupant.tenant == claim.tenant && !claim.tenant.anonymous() &&
        occupant.crawl_lag < kSlowAfter)
      return false;
    return is_lagging(occupant, kSlowAfter) &&
           holdings.usage.load(occupant.tenant) >= holdings.usage.load(claim.tenant);
  });
}

void evict_for_overdraft(std::span<ConnectionUsage> occupants, uint64_t bytes) {
  MemoryUsageSnapshot(occupants).evict_until(occupants, bytes, [](const ConnectionUsage& occupant) {
    return occupant.charged > 0 && occupant.lag.has_value();
  });
}

}  // namespace dogfs::nodes
