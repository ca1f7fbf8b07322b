#pragma once
// Metrics in the text format of Prometheus (version 0.0.4), and counters for request rate, errors
// and duration. Plain values, in whole numbers. This is not prometheus-cpp because every client
// program links it, and their link lines must not change.

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace dogfs {

// Formats `name="value"`, escaping the value as needed.
std::string metric_label(std::string_view name, std::string_view value);

// Counts the requests of one kind, with their failures and a histogram of their durations.
class RequestCounts {
 public:
  void add(Duration took, bool failed);

 private:
  friend class Metrics;
  static constexpr std::array<int64_t, 12> kBoundsUs = {
      250,     1'000,   2'500,     5'000,     10'000,     25'000,
      100'000, 250'000, 1'000'000, 2'500'000, 10'000'000, 60'000'000};

  std::array<uint64_t, kBoundsUs.size() + 1> buckets_{};
  uint64_t microseconds_ = 0;
  uint64_t failures_ = 0;
};

// Collects samples in any order. `labels` are results of metric_label(), joined with commas.
class Metrics {
 public:
  // Adds a counter if the name ends with "_total", else a gauge.
  void add(std::string_view name, std::string_view help, uint64_t value,
           std::string_view labels = {});
  // Adds a duration, expressed in seconds.
  void add(std::string_view name, std::string_view help, Duration value);
  // Adds PREFIX_requests_total, PREFIX_errors_total and PREFIX_request_duration_seconds.
  void add(std::string_view prefix, const RequestCounts& counts, std::string_view labels);

  std::string text() const;

 private:
  std::string& family(std::string_view name, std::string_view help, bool histogram = false);

  std::map<std::string, std::string> families_;
};

}  // namespace dogfs
