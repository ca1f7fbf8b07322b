#pragma once
// MinioPace: estimates how far MinIO's stream of events is complete. MinIO dates its records by its
// own clock, and its pings not at all, and both may wait long behind a burst. Owned by an
// EventStream. Pure; all instants are of this machine's clock.

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace dogfs::nodes {

class MinioPace {
 public:
  explicit MinioPace(Instant opened) : fresh_(opened), dated_(opened), heard_(opened) {}

  // `made`: the record's time, if it has any.
  void hear_record(std::optional<WallTime> made, Instant now);
  void hear_ping(Instant now);

  // Every change that is older has been named.
  Instant through() const;
  // Whether a backlog was so long since the last call that MinIO may have dropped events.
  bool take_suspected_loss();

 private:
  void end_backlog();

  Instant fresh_;  // the stream had no backlog at this time
  Instant dated_;  // when the newest record was made; in doubt too early
  Instant heard_;
  std::optional<WallTime> newest_;
  std::optional<Instant> lone_ping_;  // the last line was a ping that came after a pause
  uint64_t late_records_ = 0;
  bool suspects_loss_ = false;
};

}  // namespace dogfs::nodes
