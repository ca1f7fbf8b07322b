#pragma once
// What a line about a transfer under way says: how far it is, how fast, and how long it still
// takes. Pure: the numbers in, the text out.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace dogfs::tool {

struct TransferState {
  uint64_t bytes = 0;  // so far
  std::optional<uint64_t> total_bytes;
  uint64_t files = 0;
  uint64_t total_files = 0;  // 0: it is about one
  Duration elapsed{};
};

// "120 of 400 MiB, 30 %, 55 MiB/s, 5 s left", behind "812 of 10000 files, " when there are many.
std::string transfer_text(const TransferState& state);

// "1 file", "2 files".
std::string count_text(uint64_t count, std::string_view what);
// "812 bytes", "39 KiB", "2048 MiB": rounded down.
std::string size_text(uint64_t bytes);

}  // namespace dogfs::tool
