#pragma once
// The XML that clients of S3 send, read by pugixml. Unknown content is refused, not guessed at.
// Pure functions.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/s3/checksums/digest.h"
#include "core/s3/error.h"

namespace dogfs::s3 {

// The largest XML request body. It fits a list of 10,000 parts with SHA-512 checksums.
inline constexpr size_t kXmlBytesMax = 4 << 20;
// The limit on tags and attributes in a body. It bounds the memory of the parser.
inline constexpr size_t kXmlMarksMax = 160'000;

struct CompletedPart {
  uint32_t number = 0;
  std::string tag;                                            // the part's ETag, without quotes
  std::optional<std::pair<Algorithm, std::string>> checksum;  // in base64
};
Result<std::vector<CompletedPart>> read_completion(std::string_view xml);

struct DeletedKey {
  std::string key;
  std::string version;
  std::optional<std::string> tag;        // a precondition: the object's ETag
  std::optional<int64_t> size = {};      // a precondition: the object's size
  std::optional<int64_t> modified = {};  // a precondition, in seconds since 1970
};
struct DeleteList {
  std::vector<DeletedKey> keys;
  bool quiet = false;  // report only the keys that failed
};
Result<DeleteList> read_deletion(std::string_view xml);

struct Tag {
  std::string name;
  std::string value;
  bool operator==(const Tag&) const = default;
};
// Parses a Tagging document with at most `most` tags and no duplicate names.
Result<std::vector<Tag>> read_tags(std::string_view xml, size_t most);
// Like read_tags(), for the header x-amz-tagging, which has the form "a=1&b=2".
Result<std::vector<Tag>> read_tag_header(std::string_view text, size_t most);

struct BucketConfiguration {
  std::string location;  // empty: no region is named
  std::vector<Tag> tags;
};
// The body of CreateBucket, which may be empty.
Result<BucketConfiguration> read_bucket_configuration(std::string_view xml, size_t tags_max);
// Parses a PutBucketVersioning body. Returns "Enabled" or "Suspended".
Result<std::string> read_versioning(std::string_view xml);

}  // namespace dogfs::s3
