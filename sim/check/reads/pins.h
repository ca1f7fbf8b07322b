#pragma once
// The oracle of pins (leases that keep a file's data). A pinned file stays readable after it is
// replaced or removed, however long ago, until the pin expires because its holder is unresponsive.
// A holder that can reach the cluster renews its pin. Pure; checks a whole run.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// A read that reported a pinned file as removed or lost, although nobody had truncated it.
struct PinnedFailure {
  InodeId file;
  std::string path;
  Instant when;
  std::string error;
};

struct PinnedRun {
  std::vector<PinnedFailure> failures;
  std::function<Instant(LogIndex)> committed_at;
  Instant faults_until;
};

// Reports kDurability for a failure before any pin of its file had expired, and kExpiry for a pin
// that its holder kept for long and never renewed. Returns how many pins were kept for so long.
uint64_t check_pins(const PinnedRun& run, const std::vector<CommittedCommand>& commands,
                    Violations& violations);

}  // namespace dogfs::sim
