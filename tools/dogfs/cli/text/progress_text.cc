#include "tools/dogfs/cli/text/progress_text.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include <fmt/format.h>

#include "core/base/limits.h"
#include "core/base/words.h"

namespace dogfs::tool {
namespace {

// For progress estimates, each file counts as this many extra bytes.
constexpr uint64_t kFileCost = 64 * limits::kKiB;
constexpr size_t kBarColumns = 10;
constexpr int64_t kMinute = 60;
constexpr int64_t kHour = 60 * kMinute;

std::string duration_text(int64_t seconds) {
  if (seconds < kMinute) return fmt::format("{} s", seconds);
  if (seconds < kHour) return fmt::format("{} min {} s", seconds / kMinute, seconds % kMinute);
  return fmt::format("{} h {} min", seconds / kHour, seconds % kHour / kMinute);
}

// From 0 to 1; absent if the total is not known.
std::optional<double> share_done(const TransferState& state) {
  const uint64_t total = state.total_bytes.value_or(0) + state.total_files * kFileCost;
  if (total == 0) return std::nullopt;
  const uint64_t done = state.bytes + state.files * kFileCost;
  return std::min(1.0, static_cast<double>(done) / static_cast<double>(total));
}

// The parts of the progress line, most important first, since a narrow terminal drops the last.
std::vector<std::string> progress_parts(const TransferState& state) {
  const double seconds = std::max(1e-3, static_cast<double>(state.elapsed.count()) / 1e9);
  const auto share = share_done(state);
  const bool moves_bytes = state.total_bytes || state.total_files == 0;
  std::vector<std::string> parts;
  if (share) {
    const std::string filled(static_cast<size_t>(*share * kBarColumns), '#');
    parts.push_back(
        fmt::format("[{:-<{}}] {} %", filled, kBarColumns, static_cast<int>(100 * *share)));
  }
  if (state.total_files > 0)
    parts.push_back(fmt::format("{} of {}", state.files, counted(state.total_files, "file")));
  if (moves_bytes)
    parts.push_back(size_in_words(state.bytes) +
                    (state.total_bytes ? " of " + size_in_words(*state.total_bytes) : ""));
  if (share && *share > 0)
    parts.push_back(duration_text(std::llround(seconds * (1 - *share) / *share)) + " left");
  if (moves_bytes)
    parts.push_back(
        size_in_words(static_cast<uint64_t>(static_cast<double>(state.bytes) / seconds)) + "/s");
  return parts;
}

}  // namespace

std::string transfer_text(const TransferState& state, size_t columns) {
  std::string text;
  for (const std::string& part : progress_parts(state)) {
    const std::string addition = text.empty() ? part : ", " + part;
    if (text.size() + addition.size() >= columns) break;
    text += addition;
  }
  return text;
}

}  // namespace dogfs::tool
