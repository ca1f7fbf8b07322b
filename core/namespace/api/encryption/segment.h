#pragma once
// Segments: the pieces of an encrypted file, one for each put or part that it was made of. Plain
// values, and the arithmetic between plain and stored bytes. core/encryption/README.md draws the
// format. No value here is secret, except LocatedSegment::data_key, which no row or entry has.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

namespace dogfs::metadata {

inline constexpr size_t kKeySeedBytes = 40;
inline constexpr size_t kKeyNameBytesMax = 128;
inline constexpr size_t kDataKeyBytes = 32;
inline constexpr uint64_t kSegmentHeaderBytes = 56;
inline constexpr uint64_t kPlainFrameBytes = uint64_t{32} * 1024;
inline constexpr uint64_t kFrameTagBytes = 16;
inline constexpr uint64_t kStoredFrameBytes = kPlainFrameBytes + kFrameTagBytes;
inline constexpr size_t kSegmentsMax = 16'384;  // per file
inline constexpr size_t kSegmentsPerLocation = 1024;

// Identifies the key that encrypts a segment of a file. That key is derived from `seed` and either
// a key of the cluster's key ring or a customer-provided key.
struct KeyReference {
  uint32_t ring_key = 0;  // RingKey::id; 0: the customer's key
  std::string seed;       // input of the key derivation, kKeySeedBytes long
  bool by_customer() const { return ring_key == 0; }
  void describe(auto& fields) {
    fields(1, "ring_key", ring_key);
    fields(2, "seed", seed, kKeySeedBytes);
  }
  bool operator==(const KeyReference&) const = default;
};

constexpr uint64_t frame_count(uint64_t plain_bytes) {
  return (plain_bytes + kPlainFrameBytes - 1) / kPlainFrameBytes;
}

// The size after encryption, with header and tags. Empty plaintext takes no bytes.
constexpr uint64_t stored_bytes_of(uint64_t plain_bytes) {
  if (plain_bytes == 0) return 0;
  return kSegmentHeaderBytes + plain_bytes + frame_count(plain_bytes) * kFrameTagBytes;
}

// The inverse of stored_bytes_of(). Returns nothing if no segment has that size.
constexpr std::optional<uint64_t> plain_bytes_of(uint64_t stored_bytes) {
  const uint64_t body = stored_bytes - std::min(stored_bytes, kSegmentHeaderBytes);
  const uint64_t tags = (body + kStoredFrameBytes - 1) / kStoredFrameBytes * kFrameTagBytes;
  const uint64_t plain = body - std::min(body, tags);
  return stored_bytes_of(plain) == stored_bytes ? std::optional(plain) : std::nullopt;
}

struct Segment {
  KeyReference key;
  uint64_t length = 0;   // plain bytes that belong to the file
  uint64_t written = 0;  // plain bytes that were encrypted; more than `length` after a truncation
  // The stored bytes that hold the first `plain_bytes`: whole frames.
  uint64_t stored_through(uint64_t plain_bytes) const {
    return stored_bytes_of(std::min(written, frame_count(plain_bytes) * kPlainFrameBytes));
  }
  uint64_t stored_bytes() const { return stored_through(length); }
  void describe(auto& fields) {
    fields(1, "key", key);
    fields(2, "length", length);
    fields(3, "written", written);
  }
  bool operator==(const Segment&) const = default;
};

// The part of a segment's plaintext that one piece of a file uses, beginning at `start`.
struct SegmentSlice {
  KeyReference key;
  uint64_t start = 0;
  uint64_t written = 0;  // plaintext length of the whole segment

  // The stored (encrypted) byte range that holds the slice's first `length` bytes. It includes the
  // segment's header only if the slice starts at 0.
  uint64_t stored_begin() const {
    return start == 0 ? 0 : kSegmentHeaderBytes + start / kPlainFrameBytes * kStoredFrameBytes;
  }
  uint64_t stored_end(uint64_t length) const {
    return stored_bytes_of(std::min(written, frame_count(start + length) * kPlainFrameBytes));
  }
  uint64_t stored_bytes(uint64_t length) const { return stored_end(length) - stored_begin(); }
  void describe(auto& fields) {
    fields(1, "key", key);
    fields(2, "start", start);
    fields(3, "written", written);
  }
  bool operator==(const SegmentSlice&) const = default;
};

struct LocatedSegment {
  Segment segment;
  uint64_t offset = 0;  // where the segment starts in the file's plaintext
  uint64_t stored_offset = 0;
  std::string data_key = {};  // decrypts the segment; empty for a customer-provided key
  void describe(auto& fields) {
    fields(1, "segment", segment);
    fields(2, "offset", offset);
    fields(3, "stored_offset", stored_offset);
    fields(4, "data_key", data_key, kDataKeyBytes);
  }
  bool operator==(const LocatedSegment&) const = default;
};

// How a file is encrypted, according to its first segment.
struct FileEncryption {
  KeyReference key;
  std::string key_name;  // name in the cluster's key ring; empty for a customer-provided key
  void describe(auto& fields) {
    fields(1, "key", key);
    fields(2, "key_name", key_name, kKeyNameBytesMax);
  }
  bool operator==(const FileEncryption&) const = default;
};

// How the client that asks for a location will read an encrypted file.
enum class Reading : uint8_t {
  kUnaware = 0,  // the client would take ciphertext for the content, and is refused
  kStored = 1,   // the range counts stored bytes; the answer has no segments
  kPlain = 2,    // the range counts plain bytes; the answer has the segments and their keys
};
constexpr std::pair<Reading, Reading> choices(Reading) {
  return {Reading::kUnaware, Reading::kPlain};
}

}  // namespace dogfs::metadata
