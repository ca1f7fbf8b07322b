// Measures the CPU cost of each operation in cost_rows.h, on one cluster after the other.

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <thread>

#include <nlohmann/json.hpp>

#include "tools/bench/gateway/s3_stores.h"
#include "tools/bench/groups/comparisons.h"
#include "tools/bench/groups/cost_rows.h"
#include "tools/bench/groups/loopback_traffic.h"
#include "tools/bench/server_figures.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

constexpr double kCostRoundSeconds = 0.3;
constexpr double kIdleRounds = 7;  // the idle measurement lasts as long as this many rounds
constexpr double kIdleWindowSeconds = 0.08;
constexpr double kIdleSlackUs = 2000;  // tolerance for heartbeats that bunch in a short window
constexpr int kIdlePollsMax = 60;

// Measures the metadata servers' CPU time and the elapsed time since construction.
class CpuMeter {
 public:
  explicit CpuMeter(std::vector<pid_t> servers)
      : servers_(std::move(servers)), before_us_(cpu_us_of(servers_)) {}
  double cpu_us() const { return cpu_us_of(servers_) - before_us_; }
  double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin_).count();
  }

 private:
  const std::vector<pid_t> servers_;
  const double before_us_;
  const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
};

struct RowCost {
  double amount = 0;  // for each operation: microseconds of CPU time, or bytes
  double transactions = 0;
  uint64_t operations = 0;
};

// Measures the CPU cost of each benchmark case on one cluster.
class CostGauge {
 public:
  CostGauge(const Comparison& comparison, CostFixture& scene)
      : comparison_(comparison), scene_(scene) {
    for (const LocalNode& server : scene.cluster.servers())
      servers_.push_back(scene.cluster.cluster().process(server).running().value_or(0));
  }

  // Measures the idle CPU load, which measure() needs. Returns the loopback bytes per second.
  double measure_idle() {
    pass(kIdleRounds / 2 * scene_.seconds);  // let the gateway and chunk servers finish starting
    const CpuMeter meter(servers_);
    const double bytes = loopback_traffic().bytes;
    pass(kIdleRounds * scene_.seconds);
    idle_us_per_second_ = meter.cpu_us() / meter.seconds();
    return (loopback_traffic().bytes - bytes) / meter.seconds();
  }
  double idle_us_per_second() const { return idle_us_per_second_; }

  // Returns the cost of the median round, because Raft snapshots inflate some rounds.
  Result<RowCost> measure(const CostCase& row) {
    if (row.once) return measure_round(row);
    TRY_VOID(begin_round(row));
    TRY_VOID(row.work(scene_));
    std::vector<RowCost> rounds;
    while (rounds.size() < comparison_.options.rounds) {
      TRY(cost, measure_round(row));
      rounds.push_back(cost);
    }
    std::ranges::sort(rounds, {}, &RowCost::amount);
    return rounds[rounds.size() / 2];
  }

 private:
  static void pass(double seconds) {
    std::this_thread::sleep_for(std::chrono::duration<double>(seconds));
  }

  // Waits until the servers' CPU load is back to idle: followers, transaction participants and
  // snapshots keep working after the last reply.
  void wait_until_idle() const {
    for (int look = 0; look < kIdlePollsMax; ++look) {
      const CpuMeter meter(servers_);
      pass(kIdleWindowSeconds);
      if (meter.cpu_us() <= 2 * idle_us_per_second_ * meter.seconds() + kIdleSlackUs) return;
    }
  }

  Result<void> begin_round(const CostCase& row) {
    TRY_VOID(comparison_.check_signals());
    ++scene_.round;
    return row.prepare(scene_);
  }

  Result<RowCost> measure_round(const CostCase& row) {
    TRY_VOID(begin_round(row));
    wait_until_idle();
    TRY(begun_before, scene_.cluster.transactions());
    const CpuMeter meter(servers_);
    TRY(operations, row.work(scene_));
    wait_until_idle();
    const double cpu_us = meter.cpu_us() - idle_us_per_second_ * meter.seconds();
    TRY(begun, scene_.cluster.transactions());
    const auto count = static_cast<double>(operations);
    const double transactions = static_cast<double>(begun) - static_cast<double>(begun_before);
    return RowCost{cpu_us / count, transactions / count, operations};
  }

  const Comparison& comparison_;
  CostFixture& scene_;
  std::vector<pid_t> servers_;
  double idle_us_per_second_ = 0;
};

class CostTable {
 public:
  explicit CostTable(const Comparison& comparison) : comparison_(comparison) {}

  Result<void> measure_on(uint32_t groups);
  void print() const;

 private:
  struct Line {
    std::string_view row;
    std::string_view unit;
    bool in_bytes = false;
    std::map<uint32_t, RowCost> by_groups;  // by group count; failed measurements are absent

    std::optional<double> ratio(uint32_t groups) const {
      if (!by_groups.contains(1) || by_groups.at(1).amount <= 0) return std::nullopt;
      return by_groups.at(groups).amount / by_groups.at(1).amount;
    }
    std::string cell(uint32_t groups) const;
  };

  bool wants(std::string_view row) const {
    const std::vector<std::string>& rows = comparison_.options.rows;
    return rows.empty() || std::ranges::count(rows, row) > 0;
  }
  void record(const Line& blank, uint32_t groups, const Result<RowCost>& cost);

  const Comparison& comparison_;
  std::vector<Line> lines_;
};

void CostTable::record(const Line& blank, uint32_t groups, const Result<RowCost>& cost) {
  auto line = std::ranges::find(lines_, blank.row, &Line::row);
  if (line == lines_.end()) line = lines_.insert(line, blank);
  if (!cost) {
    comparison_.output.error(cost.error().in(fmt::format("{} on {} groups", blank.row, groups)));
    return;
  }
  line->by_groups[groups] = *cost;
  nlohmann::json object{{"bench", "groups"},
                        {"part", "costs"},
                        {"row", line->row},
                        {"groups", groups},
                        {"operation", line->unit},
                        {"operations", cost->operations},
                        {line->in_bytes ? "bytes_per_op" : "cpu_us_per_op", cost->amount},
                        {"transactions_per_op", cost->transactions}};
  if (const auto ratio = line->ratio(groups)) object["ratio"] = *ratio;
  comparison_.output.object(object);
}

Result<void> CostTable::measure_on(uint32_t groups) {
  comparison_.output.note(fmt::format("measuring with groups: {}", groups));
  TRY(placed, comparison_.start({.groups = groups, .stores_blocks = true}));
  TRY(gateway, placed.cluster->gateway());
  S3Stores stores(comparison_.output, {gateway}, 1);
  CostFixture scene{.cluster = *placed.cluster,
                    .stores = stores,
                    .signals = comparison_.signals,
                    .directory = placed.place.path(),
                    .files = comparison_.options.files,
                    .seconds = comparison_.options.seconds.value_or(kCostRoundSeconds)};
  CostGauge gauge(comparison_, scene);
  const double idle_bytes = gauge.measure_idle();
  if (wants(kIdleRow)) {
    record({.row = kIdleRow, .unit = "second"}, groups, RowCost{gauge.idle_us_per_second(), 0, 1});
    record({.row = "idle-traffic", .unit = "second", .in_bytes = true}, groups,
           RowCost{idle_bytes, 0, 1});
  }
  for (const CostCase& row : cost_rows()) {
    if (!wants(row.name)) continue;
    const Result<RowCost> cost = gauge.measure(row);
    TRY_VOID(comparison_.check_signals());
    record({.row = row.name, .unit = row.unit}, groups, cost);
  }
  return {};
}

std::string CostTable::Line::cell(uint32_t groups) const {
  if (!by_groups.contains(groups)) return "failed";
  const RowCost& cost = by_groups.at(groups);
  const std::optional<double> times = ratio(groups);
  return fmt::format("{:.1f} {:<2} {:>6} {:>5.2f}", cost.amount, in_bytes ? "B" : "us",
                     times ? fmt::format("{:.2f}", *times) : "-", cost.transactions);
}

void CostTable::print() const {
  const auto print_line = [&](std::string_view row, std::string_view unit, const auto& cell) {
    std::string text = fmt::format("{:<20} {:<6}", row, unit);
    for (const uint32_t groups : comparison_.options.groups)
      text += fmt::format(" {:>25}", cell(groups));
    comparison_.output.line(text);
  };
  print_line("", "", [](uint32_t groups) { return fmt::format("GROUPS: {}", groups); });
  print_line("ROW", "EACH", [](uint32_t) { return "COST  RATIO   TXN"; });
  for (const Line& line : lines_)
    print_line(line.row, line.unit, [&](uint32_t groups) { return line.cell(groups); });
}

}  // namespace

Result<void> compare_costs(const Comparison& comparison) {
  CostTable table(comparison);
  for (const uint32_t groups : comparison.options.groups) TRY_VOID(table.measure_on(groups));
  table.print();
  return {};
}

}  // namespace dogfs::tool
