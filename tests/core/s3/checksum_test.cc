// Checksums of multipart objects: combined part checksums equal the whole's, where that is defined.
#include "core/s3/checksums/checksum.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

std::string joined(ChecksumKind kind, const std::vector<std::string>& parts) {
  JoinedChecksum sum(kind);
  for (const std::string& part : parts) sum.add(Digest::of(kind.algorithm, part), part.size());
  return sum.end();
}

TEST_CASE("a CRC of parts is that of the whole") {
  const std::vector<std::string> parts = {"The quick brown ", "fox", "", " jumps"};
  for (const Algorithm algorithm : {Algorithm::kCrc32, Algorithm::kCrc32c, Algorithm::kCrc64Nvme}) {
    CAPTURE(checksum_name(algorithm));
    CHECK_EQ(joined({.algorithm = algorithm, .whole = true}, parts),
             to_base64(Digest::of(algorithm, "The quick brown fox jumps")));
  }
}

TEST_CASE("a composite checksum is that of the checksums, and says how many") {
  const std::string both =
      Digest::of(Algorithm::kSha256, "a") + Digest::of(Algorithm::kSha256, "b");
  const std::string value = joined(usual_kind(Algorithm::kSha256), {"a", "b"});
  CHECK_EQ(value, to_base64(Digest::of(Algorithm::kSha256, both)) + "-2");
  CHECK_EQ(checksum_type_of(value), "COMPOSITE");
  CHECK_EQ(checksum_type_of("AAAA"), "FULL_OBJECT");
  CHECK_EQ(checksum_element(Algorithm::kCrc64Nvme), "ChecksumCRC64NVME");
}

TEST_CASE("not every algorithm has both types") {
  CHECK((read_checksum_kind("CRC32", "").value() == ChecksumKind{Algorithm::kCrc32, false}));
  CHECK((read_checksum_kind("CRC32", "FULL_OBJECT").value() ==
         ChecksumKind{Algorithm::kCrc32, true}));
  CHECK((read_checksum_kind("CRC64NVME", "").value() == ChecksumKind{Algorithm::kCrc64Nvme, true}));
  CHECK((read_checksum_kind("", "").value() == std::optional<ChecksumKind>()));
  CHECK_FALSE(read_checksum_kind("SHA256", "FULL_OBJECT"));
  CHECK_FALSE(read_checksum_kind("CRC64NVME", "COMPOSITE"));
  CHECK_FALSE(read_checksum_kind("SHA3", ""));
  CHECK_FALSE(read_checksum_kind("CRC32", "OTHER"));
}

}  // namespace
}  // namespace dogfs::s3
