#pragma once
// Limits the work of minimising a failing scenario. A count of runs gives the same result on every
// machine. A time limit does not, so it applies only when the user asks for it.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/error.h"

namespace dogfs::tool {

struct ShrinkBudget {
  static constexpr uint64_t kDefaultRuns = 2000;

  uint64_t runs = kDefaultRuns;
  std::optional<std::chrono::seconds> time = {};

  // Parses the options, or fails with kInvalid. A time limit lifts only the default limit on runs.
  static Result<ShrinkBudget> parse(std::optional<uint64_t> runs,
                                    const std::optional<std::string>& time);

  bool is_zero() const { return runs == 0 || time == std::chrono::seconds(0); }
};

}  // namespace dogfs::tool
