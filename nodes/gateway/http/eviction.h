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
  // How far the client lags behind a modest transfer rate. Absent unless waiting for the client.
  std::optional<Duration> lag = {};
  std::optional<Duration> queued = {};  // how long its request has waited for memory
  bool in_request = false;              // false: it is idle, or its headers are incomplete
  bool evicted = false;                 // it is closed, and its memory will come back
  bool yielding = false;                // its memory will come back soon without an eviction
  Duration crawl_lag{};  // like `lag`, but against a rate that even a congested link reaches
};

// Marks connections for eviction until `limit` are left, as far as the rules allow. If too many
// remain, returns the tenant (user or anonymous address) with the most connections.
std::optional<Tenant> evict_for_connections(std::span<ConnectionUsage> occupants, size_t limit);

// Marks for eviction the connections of users who hold more memory, until the blocked request fits
// or the rules allow no more.
void evict_for_waiter(std::span<ConnectionUsage> occupants,
                      const MemoryBudget::BlockedRequest& claim, Duration waited);
// Marks one slow connection, unless the blocked request will fit. The requesting tenant's own
// connection is marked only if it hardly moves: the waiting request would share its narrow link.
void evict_slow_for_waiter(std::span<ConnectionUsage> occupants,
                           const MemoryBudget::BlockedRequest& claim);

// Marks for eviction the connections with unsent responses, to free `bytes` of unreserved memory.
void evict_for_overdraft(std::span<ConnectionUsage> occupants, uint64_t bytes);

}  // namespace dogfs::nodes
