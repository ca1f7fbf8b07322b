#include "sim/check/posix/close_to_open.h"

#include <fmt/format.h>

namespace dogfs::sim::posix {
namespace {

std::string actor_name(MountId mount) {
  return mount == 0 ? "a client" : fmt::format("mount {}", mount);
}

}  // namespace

std::string in_seconds(Instant when) {
  const int64_t ms = to_ms(when.time_since_epoch());
  return fmt::format("{}.{:03} s", ms / 1000, ms % 1000);
}

std::string describe(const ReadTimes& read) {
  return fmt::format("{}, fresh from {}", actor_name(read.mount), in_seconds(read.fresh_from));
}

std::string describe(const ChangeTimes& change) {
  return fmt::format(
      "{} at {}, {}", actor_name(change.mount), in_seconds(change.began),
      change.is_confirmed() ? "confirmed at " + in_seconds(change.confirmed) : "not confirmed");
}

}  // namespace dogfs::sim::posix
