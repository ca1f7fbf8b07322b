#include "tools/view/lane_layout.h"

#include <algorithm>
#include <array>
#include <numeric>

namespace dogfs::tool {
namespace {

constexpr std::array<std::string_view, 5> kLaneOrder = {"meta-", "chunk-", "network", "client-",
                                                        "mount-"};

size_t rank_of(std::string_view name) {
  const auto* found =
      std::ranges::find_if(kLaneOrder, [&](auto prefix) { return name.starts_with(prefix); });
  return static_cast<size_t>(found - kLaneOrder.begin());
}

// Gives each of the spans, which are sorted by time, the first free row from `first_row`. Returns
// how many rows that takes.
uint32_t pack_rows(const sim::Recording& recording, const std::vector<size_t>& spans,
                   uint32_t first_row, uint32_t rows_max, std::vector<uint32_t>& rows) {
  std::vector<Instant> busy_until;
  for (const size_t span : spans) {
    const sim::Interval& time = recording.spans()[span].time;
    auto row = std::ranges::find_if(busy_until, [&](Instant until) { return until <= time.from; });
    if (row == busy_until.end())
      row = busy_until.size() < rows_max ? busy_until.emplace(row) : row - 1;
    *row = std::max(*row, end_of(recording, time));
    rows[span] = first_row + static_cast<uint32_t>(row - busy_until.begin());
  }
  return static_cast<uint32_t>(busy_until.size());
}

}  // namespace

LaneLayout lay_out_lanes(const sim::Recording& recording, uint32_t rows_max) {
  const auto& spans = recording.spans();
  std::vector<size_t> by_time(spans.size());
  std::iota(by_time.begin(), by_time.end(), 0);
  std::ranges::sort(by_time, {},
                    [&](size_t span) { return std::pair(spans[span].time.from, span); });
  std::map<std::pair<uint32_t, SpanKind>, std::vector<size_t>> sorted;
  for (const size_t span : by_time) sorted[{spans[span].node, spans[span].kind}].push_back(span);

  LaneLayout layout{.lanes = {}, .rows = std::vector<uint32_t>(spans.size())};
  for (uint32_t node = 0; node < recording.nodes().size(); ++node) {
    uint32_t rows = 0;
    for (const SpanKind kind : {SpanKind::kLeader, SpanKind::kFault, SpanKind::kOperation})
      rows += pack_rows(recording, sorted[{node, kind}], rows, rows_max, layout.rows);
    const bool server = rank_of(recording.nodes()[node]) < 2;
    if (rows > 0 || server) layout.lanes.push_back({node, std::max(rows, 1U)});
  }
  std::ranges::sort(layout.lanes, {}, [&](const LaneLayout::Lane& lane) {
    const std::string_view name = recording.nodes()[lane.node];
    return std::tuple(rank_of(name), name.size(), name);
  });
  return layout;
}

Instant end_of(const sim::Recording& recording, const sim::Interval& time) {
  return std::max(time.from, std::min(time.until, recording.ended));
}

int64_t microseconds_of(Instant moment) { return moment.time_since_epoch() / 1us; }

std::string moment_text(Instant moment) {
  const int64_t ms = std::max<int64_t>(0, to_ms(moment.time_since_epoch()));
  return fmt::format("{}.{:03} s", ms / 1000, ms % 1000);
}

std::string_view kind_word(SpanKind kind) {
  constexpr std::string_view kWords[] = {"leader", "down", "fault", "repair", "operation"};
  return kWords[static_cast<size_t>(kind)];
}

std::string_view outcome_word(sim::Outcome outcome) {
  if (outcome == sim::Outcome::kDone) return "done";
  return outcome == sim::Outcome::kRefused ? "refused" : "unknown";
}

}  // namespace dogfs::tool
