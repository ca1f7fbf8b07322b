#pragma once
// The rule of promise P8: whether an operation was promised an answer, and how soon (README.md).
// It reads only a UsabilityRecord. Pure.

#include <compare>
#include <cstdint>
#include <map>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/time.h"
#include "sim/check/promise/usability_record.h"

namespace dogfs::sim {

inline constexpr Duration kPromisedTimeMin = 8s;
inline constexpr int kPromisedRoundTrips = 16;
// T. tools/manual/concepts/design.md publishes this formula.
constexpr Duration promised_time(Duration round_trip) {
  return kPromisedTimeMin + kPromisedRoundTrips * round_trip;
}
// For how long before its start an operation's needs must have been usable. P8 allows T; the oracle
// is stricter, because faults are seldom so far apart.
constexpr Duration settling_time(Duration round_trip) {
  return 1s + kPromisedRoundTrips * round_trip;
}

// What an operation needs besides its own machine and a majority of each metadata group.
struct Needs {
  bool reads = true;          // shards
  bool writes = true;         // chunk servers with room
  bool gateway = false;       // its caller asks a gateway, which then needs the rest
  bool every_server = false;  // it asks one particular server, or makes a single attempt
  auto operator<=>(const Needs&) const = default;
};
inline constexpr Needs kOnlyMetadata{.reads = false, .writes = false};
inline constexpr Needs kThroughGateway{.gateway = true};
inline constexpr Needs kEveryMetadataServer{.reads = false, .writes = false, .every_server = true};
inline constexpr Needs kEveryServer{.every_server = true};
// By Sample::kind.
Needs needs_of(std::string_view kind);

struct Promise {
  // The name of a need that was broken, such as "majority"; empty if there is none.
  std::string_view broken_need;
  // If it reads: the chunk servers on whose shards it could not count.
  std::vector<uint32_t> lost_servers = {};
  // More servers were lost than every block can spare, so the blocks' places decide.
  bool depends_on_blocks = false;
  // The caller's own time limit may end before a failover does, or its mount may have lost locks.
  // Then one operation may fail, but the caller's operations must not fail for longer than T.
  bool needs_repeats = false;

  bool holds() const { return broken_need.empty() && !depends_on_blocks; }
};

class PromiseRule {
 public:
  // The record outlives this.
  explicit PromiseRule(const UsabilityRecord& record) : record_(record) {}

  // The result is valid as long as this object.
  const Promise& promise(uint32_t caller, Needs needs, Instant began, Instant ended);
  // T, plus the time for which the links of the caller and the servers were busy with bytes.
  Duration time_limit(uint32_t caller, Instant began, Instant ended) const;
  // The worst conditions from the settling time before `began` until `ended`.
  Conditions conditions(Instant began, Instant ended) const;

 private:
  UsabilityRecord::Range span(Instant began, Instant ended) const;

  const UsabilityRecord& record_;
  std::map<std::tuple<uint32_t, Needs, UsabilityRecord::Range, size_t, size_t>, Promise> known_;
};

}  // namespace dogfs::sim
