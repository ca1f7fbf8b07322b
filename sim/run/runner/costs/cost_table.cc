#include "sim/run/runner/costs/cost_table.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include <fmt/ranges.h>

#include "core/base/check.h"

namespace dogfs::sim {
namespace {

constexpr std::string_view kCeilingsText =
#include "sim/run/runner/costs/ceilings.inc"
    ;
constexpr std::string_view kRequestCeilingsText =
#include "sim/run/runner/costs/request_ceilings.inc"
    ;
constexpr std::array<int, kCostNames.size()> kCostWidths = {6, 9, 8, 13, 8};

// Takes the text up to the next separator, and that separator.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

std::string_view take_cell(std::string_view& line) {
  line.remove_prefix(std::min(line.size(), line.find_first_not_of(' ')));
  return take_until(line, ' ');
}

template <class Number>
bool take_number_cell(std::string_view& line, Number& number) {
  const std::string_view cell = take_cell(line);
  const auto [end, error] = std::from_chars(cell.begin(), cell.end(), number);
  return error == std::errc() && end == cell.end();
}

std::optional<CostRow> parse_cost_row(std::string_view line) {
  CostRow row{.operation = std::string(take_cell(line))};
  if (!take_number_cell(line, row.groups)) return std::nullopt;
  for (Costs& costs : row.costs) {
    if (take_cell(line) != "|") return std::nullopt;
    for (double& cost : costs)
      if (!take_number_cell(line, cost)) return std::nullopt;
  }
  if (!take_cell(line).empty()) return std::nullopt;
  return row;
}

}  // namespace

Result<CostTable> parse_cost_table(std::string_view text) {
  CostTable table;
  while (!text.empty()) {
    const std::string_view line = take_until(text, '\n');
    if (line.empty() || line.starts_with('#')) continue;
    auto row = parse_cost_row(line);
    if (!row)
      return fail(Code::kInvalid, "expected a name, groups, and twice | and five costs: {}", line);
    table.push_back(*std::move(row));
  }
  return table;
}

std::string cost_line(const CostRow& row) {
  std::string line = fmt::format("{:<23}{:>6}", row.operation, row.groups);
  for (const Costs& costs : row.costs) {
    line += " |";
    for (size_t i = 0; i < costs.size(); ++i)
      line += fmt::format(" {:>{}}", costs[i], kCostWidths[i] - 1);
  }
  return line;
}

CostTable cost_ceilings() {
  auto table = parse_cost_table(kCeilingsText);
  CHECK(table.has_value(), "ceilings.txt: {}", table.error());
  return *std::move(table);
}

std::string request_line(const RequestRow& row) {
  return fmt::format("{:<22}{:<9}{:>12}", row.request, row.part, fmt::join(row.work, " "));
}

std::vector<RequestRow> request_ceilings() {
  std::vector<RequestRow> table;
  for (std::string_view text = kRequestCeilingsText; !text.empty();) {
    std::string_view line = take_until(text, '\n');
    if (line.empty() || line.starts_with('#')) continue;
    RequestRow& row = table.emplace_back();
    row.request = take_cell(line);
    row.part = take_cell(line);
    for (double& count : row.work)
      CHECK(take_number_cell(line, count), "request_ceilings.txt: {} lacks a count", row.request);
  }
  return table;
}

std::vector<std::string> counts_above_ceilings(const Costs& counts, const Costs& ceilings,
                                               const CostNames& names) {
  std::vector<std::string> found;
  for (size_t i = 0; i < counts.size(); ++i)
    if (counts[i] > ceilings[i])
      found.push_back(fmt::format("{} {} > {}", names[i], counts[i], ceilings[i]));
  return found;
}

}  // namespace dogfs::sim
