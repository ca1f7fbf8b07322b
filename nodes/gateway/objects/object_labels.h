#pragma once
// What S3 keeps beside the bytes of an object, as labels of its file: headers, user metadata, tags,
// and digests. Plain functions.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/http/headers.h"
#include "core/namespace/queries.h"
#include "core/s3/digest.h"
#include "core/s3/error.h"
#include "core/s3/requests.h"

namespace dogfs::nodes {

using Labels = std::vector<metadata::Label>;

inline constexpr size_t kObjectTagsMax = 10;
inline constexpr size_t kBucketTagsMax = 50;

// In the order that files have them, the last of those with one name.
Labels in_order(Labels labels);
void set_label(Labels& labels, metadata::LabelKind kind, std::string_view name, std::string value);
std::optional<std::string> find_label(const Labels& labels, metadata::LabelKind kind,
                                      std::string_view name);

// Those that a request to store an object asks for: headers of the content, x-amz-meta-*, tags.
s3::Result<Labels> labels_of(const http::Headers& headers);
// Puts the headers of an answer for the object.
void add_headers(const Labels& labels, http::Headers& out);
Labels labels_of(const std::vector<s3::Tag>& tags);
std::vector<s3::Tag> tags_of(const Labels& labels);

// Without quotes. A file that did not come through S3 has none of its own: then its version does.
std::string tag_of(const metadata::Attributes& attributes);
int64_t modified_of(const metadata::Attributes& attributes);  // in seconds

inline constexpr std::string_view kChecksumHeader = "x-amz-checksum-";
// The checksum of an object or a part, in base64.
using Checksum = std::pair<s3::Algorithm, std::string>;
std::optional<Checksum> checksum_of(const Labels& labels);

// Of an object that came in parts.
struct ObjectParts {
  std::vector<uint64_t> sizes;  // empty: it did not
  // One behind the other, as bytes; absent when they are too many for a label.
  std::optional<s3::Algorithm> algorithm;
  std::string checksums;
  std::optional<Checksum> checksum(size_t part) const;
};
inline constexpr std::string_view kPartsLabel = "s3.parts";
// As the value of that label: "8388608*12 100", then ":sha256:" and the checksums.
std::string parts_text(const ObjectParts& parts);
ObjectParts parts_of(const Labels& labels);
size_t bytes_of(const Labels& labels);

}  // namespace dogfs::nodes
