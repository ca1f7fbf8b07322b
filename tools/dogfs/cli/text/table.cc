#include "tools/dogfs/cli/text/table.h"

#include <algorithm>

#include "core/base/check.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

// Counts code points, by skipping the continuation bytes of UTF-8.
size_t cell_width(const std::string& cell) {
  return static_cast<size_t>(std::ranges::count_if(
      cell, [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0U) != 0x80U; }));
}

}  // namespace

void Table::add(std::vector<std::string> cells) {
  CHECK(cells.size() <= columns_.size(), "a row has more cells than the table has columns");
  rows_.push_back(std::move(cells));
}

std::vector<std::string> Table::lines() const {
  std::vector<std::string> headings;
  headings.reserve(columns_.size());
  for (const Column& column : columns_) headings.push_back(column.heading);
  std::vector<const std::vector<std::string>*> rows;
  if (!std::ranges::all_of(headings, &std::string::empty)) rows.push_back(&headings);
  for (const auto& row : rows_) rows.push_back(&row);

  std::vector<size_t> widths(columns_.size());
  for (const auto* row : rows)
    for (size_t i = 0; i < row->size(); ++i)
      if (i + 1 < row->size() || row->size() == columns_.size())
        widths[i] = std::max(widths[i], cell_width((*row)[i]));

  std::vector<std::string> lines;
  for (const auto* row : rows) {
    std::string& line = lines.emplace_back();
    for (size_t i = 0; i < row->size(); ++i) {
      const std::string& cell = (*row)[i];
      const std::string padding(widths[i] - std::min(widths[i], cell_width(cell)), ' ');
      if (i > 0) line += "  ";
      line += columns_[i].align == Align::kRight ? padding + cell : cell + padding;
    }
    line.erase(line.find_last_not_of(' ') + 1);
  }
  return lines;
}

void Table::print(Output& output) const {
  for (const std::string& line : lines()) output.line(line);
}

}  // namespace dogfs::tool
