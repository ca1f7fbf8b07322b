#pragma once
// Formats the progress line of a transfer: the amount done, the rate and the remaining time. Pure
// functions from numbers to text.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace dogfs::tool {

struct TransferState {
  uint64_t bytes = 0;                   // bytes transferred so far
  std::optional<uint64_t> total_bytes;  // absent if unknown, or if only files are counted
  uint64_t files = 0;
  uint64_t total_files = 0;  // 0: a single-file transfer
  Duration elapsed{};
};

// "[###-------] 30 %, 812 of 10000 files, 120.0 MiB of 400.0 MiB, 5 s left, 55.0 MiB/s". The line
// is shorter than `columns`, or it would wrap: the last parts are left out if they do not fit.
std::string transfer_text(const TransferState& state, size_t columns);

}  // namespace dogfs::tool
