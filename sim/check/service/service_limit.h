#pragma once
// ServiceLimit: one entry of a scenario's `expect.service`. It limits the degradation that clients
// may see in a window of time. README.md defines the windows and the measures.

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/time.h"

namespace dogfs::sim {

struct ServiceLimit {
  enum class During : uint8_t { kRun, kBaseline, kFaults, kRecovery };
  During during = During::kRun;
  std::optional<Duration> fault_at;     // replaces `during`: measure while this time's faults last
  std::optional<Duration> from, until;  // optional bounds that narrow the window
  Duration settle{};                    // the time skipped at the start of the window
  std::string operation;                // a Sample::kind; empty selects all kinds
  bool each_client = false;             // applies the limit to each client instead of their total

  // A percentage is relative to the same metric before the first fault.
  std::optional<uint64_t> rate_min, rate_percent_min;
  std::optional<Duration> median_max, p99_max;
  std::optional<uint64_t> median_percent_max, p99_percent_max;
  std::optional<Duration> pause_max, pause_beyond_election_max;
  std::optional<uint64_t> refused_max, unknown_max;
  bool excuses_open_blocks = false;  // see sim/run/workloads/appends/stranded_files.h

  bool limits_something() const {
    return rate_min || rate_percent_min || median_max || p99_max || median_percent_max ||
           p99_percent_max || pause_max || pause_beyond_election_max || refused_max || unknown_max;
  }
  bool operator==(const ServiceLimit&) const = default;
};

}  // namespace dogfs::sim
