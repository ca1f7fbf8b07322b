#pragma once
// The oracle of open files. An open file gives exactly the bytes that the file had when it was
// opened, or an error. It may report the file as changed or lost, only if somebody has tried to
// truncate, replace or remove the file. Pure; checks one read at a time.

#include <cstdint>
#include <string_view>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct OpenRead {
  std::string_view path;
  Buffer version;  // all bytes of the file when it was opened
  uint64_t offset = 0;
  uint64_t length = 0;
  bool disturbed = false;  // a destructive change began before the read ended
  bool durable = true;     // the injected faults are too few to excuse data loss
};

// Whether the error reports the file as changed, or as lost although it should be `durable`.
bool abandons_file(const Error& error, bool durable);

void check_open_read(const OpenRead& read, const Result<Buffer>& got, Violations& violations);

}  // namespace dogfs::sim
