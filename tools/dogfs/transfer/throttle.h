#pragma once
// Throttle: keeps all files of one command together below a rate (--bwlimit). It counts the bytes
// of files, not parity and headers. Owned by the command; one thread.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}

namespace dogfs::tool {

// Parses "10M" or "1.5MiB/s" as bytes a second. A number alone counts KiB, as in rsync and rclone.
// "0" and "off" give 0, which means no limit. kInvalid.
Result<uint64_t> parse_rate(std::string_view text);

class Throttle {
 public:
  // A rate of 0 means no limit.
  Throttle(Env& env, uint64_t bytes_per_second);

  // The transfer size per step that keeps the flow even.
  size_t step_bytes() const;
  // Waits until these bytes, and all earlier bytes, fit within the rate limit.
  Task<> pass(size_t bytes);

 private:
  Env& env_;
  const uint64_t bytes_per_second_;
  Instant free_at_;
};

}  // namespace dogfs::tool
