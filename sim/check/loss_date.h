#pragma once
// Finds the time of a data loss. The durability oracles run at the end, often minutes after the
// loss, so they ask a LostAt for the time to put on their violation. Pure.

#include <functional>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "sim/check/history.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// Returns since when the file at the path has been in its final state. The function may be empty.
using LostAt = std::function<std::optional<Instant>(const std::string& path)>;

// Returns since when all reads of `path` had the same result as its last read, with no change in
// between: the end time of the first such read. Stats count only if the path has no gets.
std::optional<Instant> first_read_like_last(const History& history, const std::string& path);

// A violation that concerns the path, with the time of the loss if that is known.
Violation violation_with_loss_time(Oracle oracle, const std::string& path, const LostAt& lost_at);

}  // namespace dogfs::sim
