#pragma once
// The extended attribute by which a restore recognises a file's content without reading it: a hash
// of the file's state (the seal), then the content's fingerprint. Writes invalidate the seal. Pure.

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/base/digest.h"

namespace dogfs::metadata {

// Marks a file that a restore wrote. Backups do not save this attribute.
inline constexpr std::string_view kRestoredLabel = "s3.restored";

// Hashes a file's content id (ImageFound::contents) and length, so any write changes the result.
inline std::string restored_seal(uint64_t contents, uint64_t length) {
  return fmt::format("{:016x}", std::bit_cast<Digest>(contents).add(length).value());
}

}  // namespace dogfs::metadata
