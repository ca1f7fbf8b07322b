#pragma once
// Strike: one fault at one point of a run. This file says which faults fit a point, within what the
// cluster promises to survive. README.md has the table. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/run/runner/witness/point_watch.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

struct Strike {
  enum class Kind : uint8_t {
    kKill,
    kPowerLoss,
    kLostDisk,
    kPause,
    kLostMessage,
    kCutLink,
    kDiskError
  };

  Kind kind = Kind::kKill;
  std::string victim;  // for a fault of the link: the sender
  Point point;
  Instant at;  // of the point

  // The faults of the steps that stage this strike.
  std::vector<Fault> faults() const;
  // Equal for two strikes that do the same to a run, though their points differ.
  std::string effect() const;
};

// chunk-2 is killed when client-1 sends "shard_write" to chunk-2
std::string describe(const Strike& strike);

// The strikes that fit this point of the scenario. The scenario has the steps of earlier strikes.
std::vector<Strike> strikes_at(const Scenario& scenario, const SeenPoint& seen);

}  // namespace dogfs::sim
