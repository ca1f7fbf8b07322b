#include "tools/client/file_version.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace dogfs {

std::string file_version_text(const metadata::FileVersion& version) {
  return fmt::format("{:x}-{}", version.file.value, version.changes);
}

std::optional<metadata::FileVersion> parse_file_version(std::string_view text) {
  const size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  metadata::FileVersion version;
  const char* const middle = text.data() + dash;
  const char* const end = text.data() + text.size();
  const auto file = std::from_chars(text.data(), middle, version.file.value, 16);
  const auto changes = std::from_chars(middle + 1, end, version.changes);
  if (file.ec != std::errc() || file.ptr != middle || changes.ec != std::errc() ||
      changes.ptr != end)
    return std::nullopt;
  return version;
}

}  // namespace dogfs
