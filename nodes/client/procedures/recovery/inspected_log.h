#pragma once
// Inspects an append log file without a server: its origin, how far its records go, and whether
// unexpected bytes follow them. If the log is being written, its last batch may be incomplete.
// Format: core/chunk/README.md.

#include <cstdint>
#include <functional>
#include <optional>

#include "core/base/error.h"
#include "core/chunk/append_file.h"
#include "nodes/client/procedures/recovery/raw_stored_file.h"

namespace dogfs::procedures {

struct InspectedLog {
  chunk::AppendOrigin origin;
  Epoch sealed;  // 0 if the log is not sealed
  uint64_t records = 0;
  uint64_t length = 0;     // the block length that the intact batches cover
  uint64_t end = 0;        // the file offset where the intact batches end
  uint64_t rest = 0;       // bytes after `end` that are neither a batch nor the end marker
  bool misplaced = false;  // the file name belongs to another log

  const char* verdict() const {
    if (misplaced) return "misplaced";
    return rest == 0 ? "whole" : "torn or damaged";
  }
};

// Returns nothing if the file is no append log. kCorrupt, kUnsupported: the log cannot be trusted;
// kIo. `take` gets the bytes of the intact records, in order.
Result<std::optional<InspectedLog>> inspect_log(
    const RawStoredFile& file, const std::function<void(ByteView)>& take = [](ByteView) {});

}  // namespace dogfs::procedures
