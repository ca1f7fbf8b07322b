#include "nodes/client/procedures/recovery/export_lines.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/saved_text.h"

namespace dogfs::procedures {
namespace {

struct WideLineFeed {
  std::string_view bytes;
  std::string_view byte_order_mark;
};

// UTF-32 comes first, because its beginning would pass for UTF-16.
constexpr std::array<WideLineFeed, 4> kWideLineFeeds{{{{"\n\0\0\0", 4}, {"\xff\xfe\0\0", 4}},
                                                      {{"\0\0\0\n", 4}, {"\0\0\xfe\xff", 4}},
                                                      {{"\n\0", 2}, "\xff\xfe"},
                                                      {{"\0\n", 2}, "\xfe\xff"}}};

// Without a BOM, the first character is ASCII, and has its zero bytes where a line feed has them.
std::string_view line_feed_in(std::string_view head) {
  const auto is_zero = [](char byte) { return byte == '\0'; };
  for (const auto& [bytes, mark] : kWideLineFeeds)
    if (head.starts_with(mark) ||
        std::ranges::equal(head.substr(0, bytes.size()), bytes, {}, is_zero, is_zero))
      return bytes;
  return "\n";
}

}  // namespace

void ExportLines::add(std::string_view bytes) {
  bytes_.erase(0, std::exchange(at_, 0));
  bytes_ += bytes;
  ended_ = bytes.empty();
  if (line_feed_.empty() && (ended_ || bytes_.size() >= kWideLineFeeds.front().bytes.size()))
    line_feed_ = line_feed_in(bytes_);
}

size_t ExportLines::pending() const {
  return (bytes_.size() - at_) / std::max<size_t>(line_feed_.size(), 1);
}

// In UTF-16 and UTF-32, skips matches of the line feed's bytes that straddle two characters.
size_t ExportLines::find_line_end() const {
  size_t end = bytes_.find(line_feed_, at_);
  while (end != std::string::npos && (end - at_) % line_feed_.size() != 0)
    end = bytes_.find(line_feed_, end + 1);
  if (end != std::string::npos) return end + line_feed_.size();
  return ended_ ? bytes_.size() : at_;
}

Result<std::optional<std::string>> ExportLines::next() {
  if (line_feed_.empty()) return std::nullopt;
  const size_t begin = std::exchange(at_, find_line_end());
  if (begin == at_) return std::nullopt;
  const std::string_view line = std::string_view(bytes_).substr(begin, at_ - begin);
  if (line_feed_.size() == 1 && !line.contains('\0')) return std::string(without_padding(line));
  TRY(text, decode_saved_text(line));
  return std::string(without_padding(text));
}

}  // namespace dogfs::procedures
