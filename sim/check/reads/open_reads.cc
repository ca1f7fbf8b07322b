#include "sim/check/reads/open_reads.h"

#include <algorithm>

namespace dogfs::sim {

bool abandons_file(const Error& error, bool durable) {
  return error.message.contains("while it was read") || (durable && error.is(Code::kCorrupt));
}

void check_open_read(const OpenRead& read, const Result<Buffer>& got, Violations& violations) {
  const std::string_view all = read.version.text();
  const std::string_view expected =
      all.substr(std::min<uint64_t>(read.offset, all.size()), read.length);
  const auto report = [&](Oracle oracle, std::string_view what) {
    violations.add(oracle, "a read of {} bytes at {} of {}, opened with {} bytes, {}", read.length,
                   read.offset, read.path, all.size(), what);
  };
  if (got) {
    if (got->text() != expected)
      report(Oracle::kWrongBytes, fmt::format("gave {} other bytes", got->size()));
    return;
  }
  const Error& error = got.error();
  const bool lost = error.is(Code::kCorrupt);
  // Checksums catch disk damage first, so a bad frame was written or truncated wrongly.
  if (error.message.contains("encrypted frame"))
    report(Oracle::kWrongBytes, fmt::format("met a bad frame: {}", error));
  else if (!lost && !error.is(Code::kUnavailable) && !error.is(Code::kUnknown))
    report(Oracle::kLiveness, fmt::format("failed with {}", error));
  else if (!read.disturbed && abandons_file(error, read.durable))
    report(Oracle::kDurability, fmt::format("failed, though nobody changed it: {}", error));
}

}  // namespace dogfs::sim
