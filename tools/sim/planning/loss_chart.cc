#include "tools/sim/planning/loss_chart.h"

#include <algorithm>
#include <cmath>

#include "core/base/words.h"
#include "tools/view/svg.h"

namespace dogfs::tool {
namespace {

// The axis length in nines, rounded up to a multiple of four for whole-numbered ticks.
int nines_shown(const std::vector<PolicyLoss>& losses) {
  double most = 1;
  for (const PolicyLoss& loss : losses) most = std::max(most, -std::log10(loss.estimate.low));
  return 4 * static_cast<int>(std::ceil(most / 4));
}

// Returns text like "if 10 nodes die at once: 100 % risk of a loss, 1068 blocks on average".
std::string describe_burst(const sim::BurstLoss& burst) {
  const std::string when = burst.servers == 1
                               ? "if 1 node dies"
                               : "if " + counted(burst.servers, "node") + " die at once";
  if (burst.blocks == 0) return when + ": no loss";
  const std::string blocks = burst.blocks < 100 ? fmt::format("{:.3g}", burst.blocks)
                                                : fmt::format("{:.0f}", burst.blocks);
  return fmt::format("{}: {:.3g} % risk of a loss, {} blocks on average", when, 100 * burst.any,
                     blocks);
}

}  // namespace

double PolicyLoss::nines() const { return std::abs(std::log10(estimate.yearly)); }

std::vector<std::string> loss_chart_lines(const std::vector<PolicyLoss>& losses) {
  constexpr double kColumns = 48;
  std::vector<std::string> lines;
  lines.reserve(2 * losses.size());
  for (const PolicyLoss& loss : losses) {
    const auto length = static_cast<size_t>(kColumns * loss.nines() / nines_shown(losses));
    lines.push_back(fmt::format("{:<9}|{} {:.1f} nines", loss.policy.text(),
                                std::string(length, '#'), loss.nines()));
    lines.push_back(fmt::format("{:<9}|{}", "", describe_burst(loss.burst)));
  }
  return lines;
}

std::string loss_chart_svg(const std::vector<PolicyLoss>& losses, const std::string& cluster) {
  constexpr double kAxisLeft = 96;
  constexpr double kAxisWidth = 440;
  constexpr double kFirstBar = 84;
  constexpr double kBarStep = 48;
  constexpr std::string_view kTitle = "How likely is a loss of data within a year?";
  const int shown = nines_shown(losses);
  const auto x_of = [&](double chance) {
    return kAxisLeft - kAxisWidth * std::log10(chance) / shown;
  };
  const double bottom = kFirstBar + kBarStep * static_cast<double>(losses.size());
  Svg svg;
  svg.text({16, 28}, kTitle, "strong");
  svg.text({16, 48}, cluster, "quiet small");
  for (int nines = 0; nines <= shown; nines += shown / 4) {
    const double x = x_of(std::pow(10, -nines));
    svg.line({x, kFirstBar - 4}, {x, bottom}, "");
    svg.text({x, kFirstBar - 10}, nines == 0 ? "certain" : fmt::format("1e-{}", nines),
             "quiet small middle");
  }
  double y = kFirstBar;
  for (const PolicyLoss& loss : losses) {
    const sim::LossEstimate& estimate = loss.estimate;
    svg.text({16, y + 18}, loss.policy.text(), "");
    svg.box({kAxisLeft, y + 4}, {x_of(estimate.yearly) - kAxisLeft, 20}, "accent faint");
    svg.box({x_of(estimate.high) - 1, y + 4}, {x_of(estimate.low) - x_of(estimate.high) + 2, 20},
            "accent");
    svg.text({x_of(estimate.low) + 8, y + 18},
             fmt::format("{:.1e}, at {:.2f} times the space", estimate.yearly, loss.space()), "");
    svg.text({kAxisLeft + 4, y + 38}, describe_burst(loss.burst), "small");
    y += kBarStep;
  }
  svg.text({kAxisLeft, bottom + 20}, "Longer is safer. The dark end of a bar is its 95 % interval.",
           "quiet small");
  return svg.finish({kAxisLeft + kAxisWidth + 240, bottom + 36}, kTitle);
}

}  // namespace dogfs::tool
