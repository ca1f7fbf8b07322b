#pragma once
// Incremental digests and checksums of objects, and their hex and base64 forms in headers. A Digest
// belongs to its caller, and is used by one thread at a time.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace dogfs::s3 {

enum class Algorithm : uint8_t {
  kMd5,
  kSha1,
  kSha256,
  kCrc32,
  kCrc32c,
  kCrc64Nvme,
  kSha512,
  kXxHash64,
  kXxHash3,
  kXxHash128,
};

class Digest {
 public:
  virtual ~Digest() = default;
  virtual void add(std::string_view bytes) = 0;
  // The raw digest, most significant byte first. Nothing may be added afterwards.
  virtual std::string end() = 0;

  static std::unique_ptr<Digest> make(Algorithm algorithm);
  static std::string of(Algorithm algorithm, std::string_view bytes);
};

// The algorithm's name as in the header x-amz-checksum-NAME, such as "crc32c".
std::string_view checksum_name(Algorithm algorithm);
// Ignores case, so it also accepts "CRC32C", as in requests and XML.
std::optional<Algorithm> parse_checksum_name(std::string_view name);

std::string hmac_sha256(std::string_view key, std::string_view text);
std::string hmac_sha1(std::string_view key, std::string_view text);

std::string to_hex(std::string_view bytes);
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);

// Whether two texts are equal, in a time that depends on their length alone.
bool equal_secrets(std::string_view a, std::string_view b);

}  // namespace dogfs::s3
