#pragma once
// ServiceTable: the service that clients got before the faults, during each fault, and afterwards.
// The tables of several runs of one scenario merge into one that has the worst values. Pure.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim {

struct ServiceRecord;

struct ServiceTable {
  static constexpr std::string_view kAllKinds = "all";

  struct Values {
    double rate = 0;
    std::optional<double> share;  // fraction of the baseline rate; absent with too few operations
    std::optional<Duration> median, p99;
    Duration pause{};
    uint64_t refused = 0;
    uint64_t unknown = 0;
  };
  struct Row {
    std::string name;
    // The metrics for each kind of operation, and for kAllKinds. Empty if no client was active.
    std::map<std::string, Values, std::less<>> kinds;
  };

  uint64_t runs = 0;  // the number of merged runs; 0 for an empty table
  std::vector<Row> rows;
  std::map<std::string, uint64_t> misses;  // for each ineffective fault, in how many runs

  static ServiceTable of(const ServiceRecord& record);
  // Keeps the worst values of both tables. `other` must be empty or from the same scenario.
  void merge(const ServiceTable& other);
};

}  // namespace dogfs::sim
