#pragma once
// Series: the samples of one kind of operation, of one client, or of all, and their metrics in any
// window of time. README.md defines the metrics. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/check/service/sample.h"

namespace dogfs::sim {

struct TimeWindow {
  Instant from{};
  Instant until = kNever;
  bool operator==(const TimeWindow&) const = default;
};

struct ServiceMeasure {
  // The fewest operations from which a rate is statistically meaningful.
  static constexpr uint64_t kTellingCount = 20;

  TimeWindow window;  // narrowed to the time in which clients were active
  uint64_t served = 0;
  double rate = 0;                      // operations served per second
  std::optional<Duration> median, p99;  // latencies; absent if no operation completed
  Duration pause{};                     // the longest time that any client went unserved
  Instant pause_began{};
  uint64_t refused = 0;
  uint64_t unknown = 0;

  // Whether the rate of this fault-free baseline can be compared with the rate of `other`.
  bool can_be_compared_with(const ServiceMeasure& other) const;
};

class Series {
 public:
  struct Selection {
    std::string_view kind = {};    // empty selects all kinds of operation
    std::string_view client = {};  // empty selects all clients
  };
  // Windows that end by `first_fault` ignore all later events, so that the baseline is fault-free.
  Series(std::span<const Sample> samples, Selection selection, Instant first_fault);

  // Returns nothing if no client was active in the window.
  std::optional<ServiceMeasure> measure(TimeWindow window) const;
  std::optional<ServiceMeasure> baseline_measure() const {
    return measure({.until = first_fault_});
  }

 private:
  struct Entry {
    const Sample* sample;
    bool served;
  };
  void add_pauses(std::span<const Entry> of_client);

  Instant first_fault_;
  TimeWindow worked_{.from = kNever, .until = {}};
  std::vector<Entry> entries_;  // sorted by client, then by end time; they point into the samples
  std::vector<TimeWindow> pauses_;
};

}  // namespace dogfs::sim
