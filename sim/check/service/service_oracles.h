#pragma once
// Two oracles: clients' rates, latencies and pauses must stay within a scenario's limits (in
// simulated and real runs; see README.md), and no healthy leader may step down as slow. Pure.

#include <cstdint>
#include <span>
#include <string>

#include "core/base/time.h"
#include "sim/check/service/service_limit.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct ServiceRecord;

// Reports kService for each broken limit, named like "service[0].pause_max". A limit never passes
// for lack of evidence: reports kSituation if its window did not occur or has too few operations.
// Returns the total time for which service was checked.
Duration check_service(const ServiceRecord& record, std::span<const ServiceLimit> limits,
                       Violations& violations);

// Reports kFalseAlarm if a leader has stepped down as slow. Call before the first fault.
void check_no_alarms(uint64_t slow_leader_handovers, Violations& violations);

// Formats a latency like "350 us", "4.2 ms", "612 ms" or "12.3 s".
std::string latency_text(Duration latency);

}  // namespace dogfs::sim
