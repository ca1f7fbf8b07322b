#pragma once
// LaneLayout: where the spans of a recording are placed in a picture. Each server has a lane, and
// so has every other node with a span. Spans that overlap get different rows of their lane. Pure.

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

// Beyond `rows_max` spans of one kind overlap in the last row.
LaneLayout lay_out_lanes(const sim::Recording& recording, uint32_t rows_max);

// A span that did not end lasts as long as the recording.
Instant end_of(const sim::Recording& recording, const sim::Interval& time);
int64_t microseconds_of(Instant moment);
// "12.530 s".
std::string moment_text(Instant moment);
std::string_view kind_word(SpanKind kind);            // "fault"
std::string_view outcome_word(sim::Outcome outcome);  // "done"

}  // namespace dogfs::tool
