#include "tools/dogfs/cli/progress_text.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "core/base/limits.h"

namespace dogfs::tool {
namespace {

// A file costs as much as so many bytes, however small it is.
constexpr uint64_t kFileCost = 64 * limits::kKiB;
constexpr int64_t kMinute = 60;
constexpr int64_t kHour = 60 * kMinute;

std::string duration_text(int64_t seconds) {
  if (seconds < kMinute) return fmt::format("{} s", seconds);
  if (seconds < kHour) return fmt::format("{} min {} s", seconds / kMinute, seconds % kMinute);
  return fmt::format("{} h {} min", seconds / kHour, seconds % kHour / kMinute);
}

}  // namespace

std::string count_text(uint64_t count, std::string_view what) {
  return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
}

std::string size_text(uint64_t bytes) {
  if (bytes < limits::kKiB) return count_text(bytes, "byte");
  const bool small = bytes < limits::kMiB;
  return fmt::format("{} {}", bytes / (small ? limits::kKiB : limits::kMiB), small ? "KiB" : "MiB");
}

std::string transfer_text(const TransferState& state) {
  std::string text;
  if (state.total_files > 0)
    text += fmt::format("{} of {} files, ", state.files, state.total_files);
  const double seconds = std::max(1e-3, static_cast<double>(state.elapsed.count()) / 1e9);
  const auto rate = static_cast<double>(state.bytes) / limits::kMiB / seconds;
  const uint64_t mib = state.bytes / limits::kMiB;
  const uint64_t total = state.total_bytes.value_or(0) + state.total_files * kFileCost;
  if (total == 0) return text + fmt::format("{} MiB, {:.0f} MiB/s", mib, rate);
  const double share = std::min(
      1.0, static_cast<double>(state.bytes + state.files * kFileCost) / static_cast<double>(total));
  text += fmt::format("{} of {} MiB, {:.0f} %, {:.0f} MiB/s", mib,
                      state.total_bytes.value_or(0) / limits::kMiB, 100 * share, rate);
  if (share > 0)
    text += fmt::format(", {} left", duration_text(std::llround(seconds * (1 - share) / share)));
  return text;
}

}  // namespace dogfs::tool
