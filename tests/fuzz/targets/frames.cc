// Fuzzes the decryption of frames, and the parsers of their headers and keys.

#include "core/encryption/frames.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/random.h"
#include "core/encryption/master_keys.h"
#include "core/encryption/ring_text.h"

#include "tests/fuzz/targets/targets.h"

namespace dogfs::fuzz {
namespace {

using metadata::kStoredFrameBytes;

std::vector<Buffer> in_pieces(std::string_view bytes, Random& random) {
  std::vector<Buffer> pieces;
  while (!bytes.empty()) {
    pieces.push_back(Buffer::copy(bytes.substr(0, random.below(2 * kStoredFrameBytes))));
    bytes.remove_prefix(pieces.back().size());
  }
  return pieces;
}

// Damages encrypted frames: flips a bit, swaps two frames, truncates, or adds bytes.
std::string spoiled(std::string stored, std::string_view added, Random& random) {
  const size_t at = random.below(stored.size());
  const size_t full_frames = stored.size() / kStoredFrameBytes;
  const uint64_t kind = random.below(5);
  if (kind == 0 && full_frames >= 2) {
    char* const first = stored.data();
    std::swap_ranges(first, first + kStoredFrameBytes, first + kStoredFrameBytes);
  } else if (kind == 1 && at >= kStoredFrameBytes) {
    stored.resize(at - at % kStoredFrameBytes);
  } else if (kind == 2 && at > 0) {
    stored.resize(at);
  } else if (kind == 3) {
    stored += added;
  } else {
    stored[at] = static_cast<char>(stored[at] ^ (1 << random.below(8)));
  }
  return stored;
}

// The input, repeated, is the plain text; its digest chooses the length and the damage.
void check_frames(std::string_view bytes) {
  Random random(Digest().add(bytes).value());
  const crypto::Key key{1};
  const size_t length = std::max<size_t>(
      1, random.below(4) * metadata::kPlainFrameBytes + random.below(2) * bytes.size());
  std::string plain(bytes);
  while (plain.size() < length) plain += plain;
  plain.resize(length);
  const encryption::FrameRun run{.first = random.below(3), .ends = true};
  const Buffer stored = encryption::seal_frames(key, run, in_pieces(plain, random), {});
  CHECK(metadata::plain_bytes_of(metadata::kSegmentHeaderBytes + stored.size()) == length);
  const auto open = [&](std::string_view frames, encryption::FrameRun as) {
    return encryption::open_frames(key, as, in_pieces(frames, random));
  };
  const auto back = open(stored.text(), run);
  CHECK(back && back->text() == plain);
  CHECK(!open(spoiled(std::string(stored.text()), bytes, random), run));
  CHECK(!open(stored.text(), {.first = run.first + 1, .ends = true}));
  CHECK(!open(stored.text(), {.first = run.first, .ends = false}));
  CHECK(!open(bytes, run));
}

}  // namespace

// Frames must decrypt correctly or fail. Returns whether the bytes are a header, a ring or keys.
bool fuzz_frames(std::string_view bytes) {
  if (!bytes.empty()) check_frames(bytes);
  const auto header = encryption::parse_header(bytes);
  if (header) CHECK(bytes.starts_with(encryption::encode_header(*header)));
  const auto ring = encryption::parse_ring_text(bytes);
  if (ring) CHECK(encryption::parse_ring_text(encryption::ring_text(*ring)).value() == *ring);
  return header || ring || encryption::MasterKeys::parse(bytes);
}

}  // namespace dogfs::fuzz
