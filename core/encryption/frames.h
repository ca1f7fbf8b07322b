#pragma once
// Frames: the separately authenticated units of encrypted data (README.md). Pure functions that may
// run on any thread. Stored bytes are untrusted: decrypting them gives the plain bytes or an error.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/crypto/key.h"
#include "core/namespace/api/encryption/segment.h"

namespace dogfs::encryption {

// Stored before encrypted data, so that it can be rescued without metadata. Normal reads skip it.
struct SegmentHeader {
  static constexpr std::string_view kMagic = "\211DogEnc\1";
  metadata::KeyReference key;
  uint32_t length = 0;  // plain bytes; 0: the segment ends with its file
};
std::string encode_header(const SegmentHeader& header);
// Parses the segment header at the start of `bytes`.
std::optional<SegmentHeader> parse_header(std::string_view bytes);

// Frames that follow each other in a segment. All are full, except the last frame of the segment.
struct FrameRun {
  uint64_t first = 0;  // the number of the first frame
  bool ends = false;   // the segment ends with this run
};

// Returns `prefix`, followed by the encrypted frames of `pieces`.
Buffer seal_frames(const crypto::Key& key, FrameRun run, std::span<const Buffer> pieces,
                   std::string_view prefix);
// Fails with kCorrupt if a frame was altered, truncated or moved, or if the key is wrong.
Result<Buffer> open_frames(const crypto::Key& key, FrameRun run, std::span<const Buffer> pieces);

}  // namespace dogfs::encryption
