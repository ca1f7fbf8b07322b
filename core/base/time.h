#pragma once
// Time as nodes see it. Instant is monotonic, in nanoseconds since an arbitrary origin of the
// node's own clock: instants of two nodes are never compared. One machine's WallTime may be wrong,
// so ages are judged by ClusterTime.

#include <chrono>
#include <cstdint>

namespace dogfs {

using Duration = std::chrono::nanoseconds;

struct MonotonicClock {  // a tag: there is deliberately no now()
  using rep = int64_t;
  using period = std::nano;
  using duration = Duration;
  static constexpr bool is_steady = true;
};
using Instant = std::chrono::time_point<MonotonicClock, Duration>;

struct WallTime {
  int64_t nanoseconds = 0;  // since 1970-01-01 UTC
  int64_t seconds() const { return nanoseconds / 1'000'000'000; }
  auto operator<=>(const WallTime&) const = default;
};

// The time by the clocks of several machines (nodes/metadata/state/README.md). Both values are
// equal while most clocks agree. With one wrong clock, `trusted - stamp of then` is never more than
// the true age, within a few seconds.
struct ClusterTime {
  WallTime stamp;    // for dates that are stored: in doubt the later time
  WallTime trusted;  // for deleting by age: in doubt the earlier time
};

using namespace std::chrono_literals;

inline constexpr int64_t to_ms(Duration d) { return d.count() / 1'000'000; }
inline constexpr Instant kNever = Instant(Duration(INT64_MAX));

}  // namespace dogfs
