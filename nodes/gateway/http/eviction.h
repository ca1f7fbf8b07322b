#pragma once
// Which connections are closed when memory or connections run short. Pure functions of a snapshot;
// the HttpServer closes the connections that they mark. README.md explains the rules.

#include <optional>
#include <span>

#include "nodes/gateway/http/memory_budget.h"

namespace dogfs::nodes {

// A snapshot of one connection's state and memory use.
struct ConnectionUsage {
  Tenant tenant;
  uint64_t bytes = 0;    // bytes held of the memory budget
  uint64_t charged = 0;  // the part of `bytes` held without a reservation
  // How far its client is behind a modest rate. Absent: it does not wait for its client.
  std::optional<Duration> lag = {};
  std::optional<Duration> queued = {};  // how long its request has waited for memory
  bool in_request = false;              // false: it is idle, or its headers are incomplete
  bool evicted = false;                 // it is closed, and its memory will come back
  bool yielding = false;                // its memory will come back soon without an eviction
  Duration crawl_lag{};  // like `lag`, behind a rate that even a crowded narrow link gives
};

// Marks connections until `limit` are left, as far as the rules allow. Gives the tenant that has
// the most connections, if there are still too many.
std::optional<Tenant> evict_for_connections(std::span<ConnectionUsage> occupants, size_t limit);

// Marks connections of heavier tenants until the blocked request fits, as far as the rules allow.
void evict_for_waiter(std::span<ConnectionUsage> occupants,
                      const MemoryBudget::BlockedRequest& claim, Duration waited);
// Marks one slow connection, unless the blocked request will fit. The requesting tenant's own
// connection is marked only if it hardly moves: the waiting request would share its narrow link.
void evict_slow_for_waiter(std::span<ConnectionUsage> occupants,
                           const MemoryBudget::BlockedRequest& claim);

// Marks connections whose answers wait for their clients, until so many charged bytes come back.
void evict_for_overdraft(std::span<ConnectionUsage> occupants, uint64_t bytes);

}  // namespace dogfs::nodes
