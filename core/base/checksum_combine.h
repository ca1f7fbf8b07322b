#pragma once
// Checksums of joined bytes from the checksums of the parts: bytes that were
// checked once need not be read again because they travel in another frame or
// under another name. Costs about a microsecond, whatever the length; a pass
// over fewer than some KiB is cheaper.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/base/checksum.h"

namespace dogfs {

// crc32c of a followed by b, from crc32c(a) and crc32c(b).
uint32_t crc32c_combine(uint32_t a, uint32_t b, uint64_t b_bytes);
// crc32c of b, from crc32c(a) and that of a followed by b.
uint32_t crc32c_behind(uint32_t a, uint32_t joined, uint64_t b_bytes);

struct ChecksumWithPart {
  uint32_t whole = 0;
  uint32_t part = 0;
};
// crc32c(bytes, before), and in the same pass crc32c(part). The part lies within the bytes.
ChecksumWithPart crc32c_with_part(ByteView bytes, ByteView part, uint32_t before = 0);

// Long bytes are checked piece by piece, for whoever needs the checksum of a part.
inline constexpr size_t kChecksumPieceBytes = 32 * 1024;
// crc32c of each piece; the last one may be shorter.
std::vector<uint32_t> crc32c_pieces(ByteView bytes);
// crc32c of all `bytes`, from those of their pieces.
uint32_t crc32c_join(std::span<const uint32_t> pieces, uint64_t bytes);

}  // namespace dogfs
