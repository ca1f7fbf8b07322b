#pragma once
// The checksum of a multipart upload. It covers either all bytes (FULL_OBJECT), which works only
// with CRCs, or the checksums of the parts (COMPOSITE, written "...-3"). Described in the user
// guide of Amazon S3, "Checking object integrity". Pure.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/s3/checksums/digest.h"
#include "core/s3/error.h"

namespace dogfs::s3 {

struct ChecksumKind {
  Algorithm algorithm = Algorithm::kCrc64Nvme;
  bool whole = true;
  bool operator==(const ChecksumKind&) const = default;
};
// Reads the names that clients send, such as "SHA256" and "COMPOSITE". An empty type means the
// algorithm's default. Returns nothing if both are empty.
Result<std::optional<ChecksumKind>> read_checksum_kind(std::string_view algorithm,
                                                       std::string_view type);
ChecksumKind usual_kind(Algorithm algorithm);

std::string_view checksum_type(bool whole);  // "FULL_OBJECT", "COMPOSITE"
// The type of a checksum in base64: COMPOSITE if it has a dash.
std::string_view checksum_type_of(std::string_view value);
std::string algorithm_name(Algorithm algorithm);    // "CRC32", as in requests and XML
std::string checksum_element(Algorithm algorithm);  // "ChecksumCRC32"
std::string checksum_header(Algorithm algorithm);   // "x-amz-checksum-crc32"
// An unknown name gives kInvalidRequest, with a message that lists the supported algorithms.
Result<Algorithm> read_algorithm(std::string_view name);

class JoinedChecksum {
 public:
  explicit JoinedChecksum(ChecksumKind kind) : kind_(kind), digest_(Digest::make(kind.algorithm)) {}

  // Adds the checksum of the next part, as raw bytes.
  void add(std::string_view checksum, uint64_t part_bytes);
  std::string end();  // returns the combined checksum in base64

 private:
  const ChecksumKind kind_;
  const std::unique_ptr<Digest> digest_;  // COMPOSITE: the digest of the parts' checksums
  uint64_t crc_ = 0;                      // FULL_OBJECT: the combined CRC of all bytes
  size_t width_ = 0;
  size_t parts_ = 0;
};

}  // namespace dogfs::s3
