#pragma once
// Reserved seeds: some situations need several choices to coincide, and 200 seeds may miss them by
// chance. Each has one seed in kReservedPeriod, which generates scenarios until the situation is
// possible. Pure.

#include <cstdint>
#include <span>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Seeds that are this far apart have the same kind of run: with mounts, for service, and so on.
inline constexpr uint64_t kReservedPeriod = 80;

struct ReservedSeed {
  uint64_t remainder;  // the seed modulo kReservedPeriod
  bool (*accepts)(const Scenario&);
};

std::span<const ReservedSeed> reserved_seeds();

}  // namespace dogfs::sim
