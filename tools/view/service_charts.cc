#include "tools/view/service_charts.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "tools/view/service_steps.h"

namespace dogfs::tool {
namespace {

class ServiceCharts {
 public:
  ServiceCharts(const sim::Recording& recording, const ChartFrame& frame, Svg& svg)
      : frame_(frame), service_(service_in_steps(recording, frame.until)), svg_(svg) {}

  void draw_rate() {
    const double floor = name_chart(0, "Rate", "ops/s");
    const double seconds = std::chrono::duration<double>(service_.length).count();
    uint64_t most = 1;
    for (const Step& step : service_.steps)
      most = std::max(most, step.done + step.declined + step.refused + step.unknown);
    const double peak = static_cast<double>(most) / seconds;
    const double grain = round_number_from(peak / 5);
    const double top = std::ceil(peak / grain) * grain;
    draw_level(floor - kPlot, fmt::format("{:g}", top));
    draw_level(floor - kPlot / 2, fmt::format("{:g}", top / 2));
    for (size_t i = 0; i < service_.steps.size(); ++i) {
      const Step& step = service_.steps[i];
      double y = floor;
      for (const auto& [count, classes] :
           {std::pair(step.done, "accent"), std::pair(step.declined, "accent faint"),
            std::pair(step.refused, "quiet"), std::pair(step.unknown, "now")}) {
        if (count == 0) continue;
        const double height = std::max(1.5, kPlot * static_cast<double>(count) / seconds / top);
        y -= height;
        svg_.box({x_of(i), y}, {std::max(0.0, x_of(i + 1) - x_of(i) - 1), height}, classes);
      }
    }
  }

  // Draws the latency chart on a logarithmic scale.
  void draw_latency() {
    const double floor = name_chart(1, "Latency", "log scale");
    double low = 99;
    double high = 0;
    for (const Step& step : service_.steps) {
      if (!step.has_latency()) continue;
      low = std::min(low, std::floor(power_of(step.median)));
      high = std::max({high, low + 1, std::ceil(power_of(step.p99))});
    }
    if (high == 0)
      return svg_.text({frame_.left + 6, floor - kPlot / 2}, "No client was served.",
                       "quiet small");
    const auto y_of = [&](double power) {
      return floor - 4 - (kPlot - 4) * (power - low) / (high - low);
    };
    const auto lowest = static_cast<int>(low);
    const int stride = high - low > 4 ? 2 : 1;
    for (auto power = static_cast<int>(high); power >= lowest; power -= stride)
      draw_level(y_of(power), power < 6 ? fmt::format("{:g} ms", std::pow(10, power - 3))
                                        : fmt::format("{:g} s", std::pow(10, power - 6)));
    for (size_t i = 0; i < service_.steps.size(); ++i) {
      const Step& step = service_.steps[i];
      if (!step.has_latency()) continue;
      const double median = y_of(power_of(step.median));
      const double p99 = y_of(power_of(step.p99));
      const double width = x_of(i + 1) - x_of(i);
      svg_.box({x_of(i), p99}, {width, median - p99}, "accent faint");
      svg_.box({x_of(i), p99 - 1}, {width, 1}, "ink");
      svg_.box({x_of(i), median - 1}, {width, 2.5}, "accent");
    }
  }

 private:
  using Step = ServiceSteps::Step;
  static constexpr double kChart = kServiceChartsHeight / 2;
  static constexpr double kPlot = kChart - 14;

  // The base-10 logarithm of the time in microseconds.
  static double power_of(Duration time) {
    return std::log10(std::max(1.0, static_cast<double>(time / 1us)));
  }
  double x_of(size_t step) const {
    return frame_.x_of(Instant(service_.length * static_cast<int64_t>(step)));
  }

  // Draws the chart's title, and returns the y of its bottom edge.
  double name_chart(int number, const char* name, const char* unit) {
    const double top = frame_.top + number * kChart;
    svg_.text({frame_.names, top + 22}, name, "");
    svg_.text({frame_.names, top + 37}, unit, "quiet small");
    svg_.line({frame_.names, top + kChart}, {frame_.right, top + kChart}, "");
    return top + kChart - 1;
  }
  void draw_level(double y, const std::string& label) {
    svg_.line({frame_.left, y}, {frame_.right, y}, "half");
    svg_.text({frame_.left - 4, y + 3}, label, "quiet small end");
  }

  const ChartFrame& frame_;
  const ServiceSteps service_;
  Svg& svg_;
};

}  // namespace

double ChartFrame::x_of(Instant moment) const {
  const std::chrono::duration<double> shown = until.time_since_epoch();
  return left + (right - left) * std::clamp(moment.time_since_epoch() / shown, 0.0, 1.0);
}

void draw_service_charts(const sim::Recording& recording, const ChartFrame& frame, Svg& svg) {
  for (const sim::Interval& window : fault_windows(recording)) {
    if (window.from > frame.until) break;
    const double from = frame.x_of(window.from);
    svg.box({from, frame.top},
            {std::max(2.0, frame.x_of(window.until) - from), kServiceChartsHeight}, "soon wash");
  }
  ServiceCharts charts(recording, frame, svg);
  charts.draw_rate();
  charts.draw_latency();
}

}  // namespace dogfs::tool
