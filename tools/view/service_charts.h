#pragma once
// Draws the clients' throughput and latency as two SVG charts, with the fault periods shaded. The
// caller draws the shared time axis. Pure.

#include "core/base/time.h"
#include "sim/record/recording.h"
#include "tools/view/svg.h"

namespace dogfs::tool {

inline constexpr double kServiceChartsHeight = 152;

struct ChartFrame {
  double names = 0;  // x of the charts' names
  double left = 0;   // x of the start of the run
  double right = 0;  // x of the time `until`
  double top = 0;
  Instant until;

  double x_of(Instant moment) const;
};

void draw_service_charts(const sim::Recording& recording, const ChartFrame& frame, Svg& svg);

}  // namespace dogfs::tool
