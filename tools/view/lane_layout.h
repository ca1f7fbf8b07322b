#pragma once
// LaneLayout: places a recorded run's spans (faults, operations and so on) on a timeline. Each
// server has a lane, and so has every other node with a span. Spans that overlap get different rows
// of their lane. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/record/recording.h"

namespace dogfs::tool {

using SpanKind = sim::Recording::Kind;

struct LaneLayout {
  struct Lane {
    uint32_t node = 0;
    uint32_t rows = 1;
  };
  std::vector<Lane> lanes;     // metadata servers, chunk servers, the network, then the others
  std::vector<uint32_t> rows;  // each span's row; a kDown or kRepair span covers all rows
};

// Assigns each span a row in its node's lane. Each kind gets up to `rows_max` rows, and further
// spans overlap in the last.
LaneLayout lay_out_lanes(const sim::Recording& recording, uint32_t rows_max);

// Returns the interval's end, or the end of the recording if the interval is still open.
Instant end_of(const sim::Recording& recording, const sim::Interval& time);
int64_t microseconds_of(Instant moment);
// Formats a time like "12.530 s".
std::string moment_text(Instant moment);
std::string_view kind_word(SpanKind kind);            // the kind's label, such as "fault"
std::string_view outcome_word(sim::Outcome outcome);  // the outcome's label, such as "done"

}  // namespace dogfs::tool
