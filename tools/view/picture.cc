// Renders a recorded run as an SVG timeline, from its start until shortly after any failure.
#include <algorithm>
#include <set>

#include "tools/view/lane_layout.h"
#include "tools/view/service_charts.h"
#include "tools/view/svg.h"
#include "tools/view/view.h"

namespace dogfs::tool {
namespace {

class Picture {
 public:
  explicit Picture(const sim::Recording& recording)
      : recording_(recording), layout_(lay_out_lanes(recording, 4)), until_(recording.ended) {
    if (!recording.violations.empty()) failed_ = recording.violations.front().when;
    if (failed_) until_ = std::min(until_, *failed_ + failed_->time_since_epoch() / 4);
    until_ = std::max(until_, Instant(1ms));
  }

  std::string draw() {
    svg_.text({kInset, 28}, headline_of(recording_), "strong");
    svg_.text({kInset, 48}, recording_.command, "quiet small");
    double bottom = kMarginTop + kMarginHeight;
    for (const LaneLayout::Lane& lane : layout_.lanes) {
      lanes_[lane.node] = {bottom, lane.rows * kRow + 6};
      svg_.line({kInset, bottom}, {kRight, bottom}, "");
      svg_.text({kInset, bottom + 16}, recording_.nodes()[lane.node], "");
      bottom += lanes_[lane.node].y;
    }
    draw_axis(bottom);
    draw_service_charts(recording_, frame(), svg_);
    draw_margin();
    for (const bool ground : {true, false})
      for (size_t i = 0; i < recording_.spans().size(); ++i)
        if (ground == (recording_.spans()[i].kind == SpanKind::kDown)) draw_span(i);
    if (failed_) {
      svg_.line({x_of(*failed_), kTop - 20}, {x_of(*failed_), bottom}, "now thick");
      svg_.text({x_of(*failed_) - 6, kTop - 20}, "promise broken", "now small end");
    }
    draw_legend(bottom + 20);
    return svg_.finish({kRight + kInset, bottom + 54}, headline_of(recording_));
  }

 private:
  static constexpr double kInset = 16;
  static constexpr double kLeft = 128;
  static constexpr double kRight = 884;
  static constexpr double kTop = 92;
  static constexpr double kMarginTop = kTop + kServiceChartsHeight;
  static constexpr double kRow = 18;
  static constexpr double kMarginHeight = 44;
  static constexpr double kLetterWidth = 6;

  ChartFrame frame() const { return {kInset, kLeft, kRight, kTop, until_}; }
  double x_of(Instant moment) const { return frame().x_of(moment); }

  void draw_axis(double bottom) {
    Duration step = 1ms;
    for (int i = 0; until_.time_since_epoch() / step > 10; ++i)
      step = i % 3 == 1 ? step * 5 / 2 : step * 2;  // tick spacing grows as 1, 2, 5, 10, ...
    for (Instant tick; tick <= until_; tick += step) {
      svg_.line({x_of(tick), kTop}, {x_of(tick), bottom}, "faint");
      svg_.text({x_of(tick), kTop - 6},
                fmt::format("{:g} s", static_cast<double>(microseconds_of(tick)) / 1e6),
                "quiet small middle");
    }
  }

  void draw_margin() {
    const auto& margins = recording_.margins();
    int most = 1;
    for (const auto& margin : margins) most = std::max(most, margin.least.value_or(0));
    svg_.text({kInset, kMarginTop + 18}, "Margin", "");
    svg_.text({kInset, kMarginTop + 33}, "losses survived", "quiet small");
    double labelled = 0;
    std::optional<int> last;
    for (size_t i = 0; i < margins.size() && margins[i].at < until_; ++i) {
      if (!margins[i].least) continue;
      const int least = *margins[i].least;
      const double from = x_of(margins[i].at);
      const double width = x_of(i + 1 < margins.size() ? margins[i + 1].at : until_) - from;
      const double height = 4 + 22.0 * std::max(least, 0) / most;
      const char* const alarm = least <= 0 ? "now" : "soon faint";
      const char* const signal = margins[i].lacking > 0 || least < 0 ? alarm : "fine faint";
      svg_.box({from, kMarginTop + kMarginHeight - 2 - height}, {width, height}, signal);
      if (from < labelled || std::exchange(last, least) == least) continue;
      svg_.text({from + 2, kMarginTop + kMarginHeight - 5 - height}, std::to_string(least),
                "small");
      labelled = from + 3 * kLetterWidth;
    }
  }

  static const char* class_of(const sim::Recording::Span& span) {
    if (span.kind == SpanKind::kLeader) return "chosen";
    if (span.kind == SpanKind::kFault) return "soon faint";
    if (span.outcome == sim::Outcome::kUnknown) return "now";
    if (span.declined) return "accent faint";
    return span.outcome == sim::Outcome::kDone ? "accent" : "quiet";
  }

  void draw_span(size_t number) {
    const auto& span = recording_.spans()[number];
    if (span.time.from > until_ || !lanes_.contains(span.node)) return;
    const auto [top, height] = lanes_.at(span.node);
    const double from = x_of(span.time.from);
    const double width = std::max(1.5, x_of(end_of(recording_, span.time)) - from);
    const double y = top + 3 + layout_.rows[number] * kRow;
    if (span.kind == SpanKind::kDown) return svg_.box({from, top}, {width, height}, "raised");
    // Skip a tiny span if an identical dot is already drawn there, to keep the SVG small.
    if (width < 2 && !drawn_.emplace(span.kind, span.outcome, y, static_cast<int>(from)).second)
      return;
    if (span.kind == SpanKind::kRepair) return svg_.box({from, top + height - 8}, {2, 6}, "fine");
    if (span.kind == SpanKind::kOperation)
      return svg_.box({from, y + 4}, {width, kRow - 8}, class_of(span));
    svg_.box({from, y}, {width, kRow - 2}, class_of(span));
    svg_.box({from, y}, {2, kRow - 2}, span.kind == SpanKind::kFault ? "soon" : "accent");
    const double needed = static_cast<double>(span.label.size()) * kLetterWidth + 6;
    if (from < labelled_until_[y] || from + needed > kRight + kInset) return;
    svg_.text({from + 5, y + 12}, span.label, "small");
    labelled_until_[y] = from + needed;
  }

  void draw_legend(double y) {
    constexpr std::pair<const char*, std::string_view> kLegend[] = {
        {"chosen", "leader"}, {"soon faint", "fault"},   {"raised", "down"},
        {"fine", "repair"},   {"accent", "done"},        {"accent faint", "\"not found\" etc."},
        {"quiet", "refused"}, {"now", "outcome unknown"}};
    double x = kLeft;
    for (const auto& [classes, word] : kLegend) {
      svg_.box({x, y - 9}, {12, 10}, classes);
      svg_.text({x + 16, y}, word, "quiet small");
      x += 34 + static_cast<double>(word.size()) * kLetterWidth;
    }
    svg_.box({kLeft, y + 13}, {12, 2.5}, "accent");
    svg_.text({kLeft + 16, y + 18}, "median latency", "quiet small");
    svg_.box({kLeft + 118, y + 14}, {12, 1}, "ink");
    svg_.text({kLeft + 134, y + 18}, "99th percentile, both without refusals and unknown outcomes",
              "quiet small");
  }

  const sim::Recording& recording_;
  const LaneLayout layout_;
  Instant until_;
  std::optional<Instant> failed_;
  std::map<uint32_t, Svg::Point> lanes_;  // the top and the height of each node's lane
  std::set<std::tuple<SpanKind, sim::Outcome, double, int>> drawn_;
  std::map<double, double> labelled_until_;  // for each row's y, the x where its last label ends
  Svg svg_;
};

}  // namespace

std::string render_picture(const sim::Recording& recording) { return Picture(recording).draw(); }

}  // namespace dogfs::tool
