#pragma once
// Pace: the steady rate of a transfer, and of its caller's whole link meanwhile. It measures
// periods that end only when the transfer has moved, and believes two in a row. So neither a stall
// of TCP nor the recovery from it counts as a slow server. Pure; owned by the transfer.

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "nodes/transport/links/link_rules.h"
#include "nodes/transport/links/reached_rates.h"

namespace dogfs::nodes {

class Pace {
 public:
  // Two counters that only grow.
  struct Bytes {
    uint64_t own = 0;   // on the transfer's connection
    uint64_t link = 0;  // on all connections of the caller, in the same direction
  };

  Pace(Instant now, Bytes bytes) : since_(now), before_(bytes) {}

  // The length of a period: `least`, and longer on a long or narrow link. `round_trip` is that of
  // the transfer's server.
  static Duration period(Duration least, Duration round_trip, const OtherServers& others);
  void update(Instant now, Bytes bytes, Duration period);
  // Absent before two periods have ended, and while the rate still grows.
  std::optional<Straggler> steady(uint64_t bytes_left) const;
  // The last period alone, for a caller who can rule out a stall of TCP, or afford a mistake.
  std::optional<Straggler> latest(uint64_t bytes_left) const;
  // When the transfer was last found far below its earlier rate. The link may have narrowed then.
  Instant slowed_down() const { return slowed_down_; }

 private:
  Instant since_;
  Bytes before_;
  std::optional<Bytes> earlier_rates_;
  std::optional<Bytes> latest_rates_;
  uint64_t best_rate_ = 0;  // of the transfer, since it slowed down
  Instant slowed_down_ = Instant::min();
};

}  // namespace dogfs::nodes
