#pragma once
// The label by which a restore recognises a file's bytes without reading them. Its value is a seal
// and then the restore's fingerprint. Any write to the file makes the seal wrong. Pure.

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/base/digest.h"

namespace dogfs::metadata {

// Images leave this label out.
inline constexpr std::string_view kRestoredLabel = "s3.restored";

// `contents` is ImageFound::contents, the value of a Digest. The seal continues that Digest.
inline std::string restored_seal(uint64_t contents, uint64_t length) {
  return fmt::format("{:016x}", std::bit_cast<Digest>(contents).add(length).value());
}

}  // namespace dogfs::metadata
