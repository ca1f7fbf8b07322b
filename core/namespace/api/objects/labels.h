#pragma once
// The labels that make a file an object and a directory a bucket. The labels of object lock are in
// lock_labels.h. All are extended attributes unless noted otherwise. Plain values and functions.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

using Labels = std::vector<Label>;

// Extended attributes of objects. The cluster itself sets the version id and the marker.
inline constexpr std::string_view kVersionLabel = "s3.version";  // absent: the null version
inline constexpr std::string_view kMarkerLabel = "s3.marker";    // marks a delete marker
inline constexpr std::string_view kAclLabel = "s3.acl";          // also set on buckets and uploads
inline constexpr std::string_view kPartsLabel = "s3.parts";      // sizes and checksums of the parts
inline constexpr std::string_view kUploadLabel = "s3.upload";    // the id of its multipart upload
inline constexpr std::string_view kEtagLabel = "etag";           // has LabelKind::kHeader
inline constexpr std::string_view kChecksumHeader = "x-amz-checksum-";  // a prefix of header names

// The version id of the delete marker that the upgrade adds to a key whose file was removed without
// a delete marker.
inline constexpr std::string_view kMissingMarkerId = "deleted-before-upgrade";
// The MD5 of no bytes.
inline constexpr std::string_view kEmptyEtag = "d41d8cd98f00b204e9800998ecf8427e";

// Labels of the directory of a multipart upload, which also has kUploadLabel.
inline constexpr std::string_view kKeyLabel = "s3.key";
// The checksum algorithm and type of a multipart upload, such as "SHA256 COMPOSITE".
inline constexpr std::string_view kChecksumKindLabel = "s3.checksum";
// Before cluster version 11: "NAME VERSION" of the file that will complete a multipart upload.
inline constexpr std::string_view kJoinedLabel = "s3.joined";

// Labels of buckets.
inline constexpr std::string_view kVersioningLabel = "s3.versioning";  // "Enabled", "Suspended"
inline constexpr std::string_view kLockConfigurationLabel = "s3.object-lock";
inline constexpr std::string_view kLifecycleLabel = "s3.lifecycle";
inline constexpr std::string_view kCorsLabel = "s3.cors";
inline constexpr std::string_view kPolicyLabel = "s3.policy";
// S3's four Block Public Access flags as digits, such as "1010".
inline constexpr std::string_view kPublicAccessLabel = "s3.public-access-block";
inline constexpr std::string_view kOwnershipLabel = "s3.ownership";

// Valueless labels of directories in a bucket. Implied: the directory exists only for the keys
// below it. Own: it holds, or once held, the object whose key is the directory's own path.
inline constexpr std::string_view kImpliedLabel = "s3.implied";
inline constexpr std::string_view kOwnLabel = "s3.own";

// Once versioning has been enabled on a bucket, it can only be suspended.
enum class Versioning : uint8_t { kNever, kEnabled, kSuspended };
Versioning versioning_of(const Labels& bucket);

std::optional<std::string> find_label(const Labels& labels, LabelKind kind, std::string_view name);
bool has_label(const Labels& labels, std::string_view xattr);
// Both functions keep the labels sorted as rows have them: by kind and name.
void set_label(Labels& labels, LabelKind kind, std::string_view name, std::string value);
void erase_label(Labels& labels, LabelKind kind, std::string_view name);
// Sorts the labels by kind and name. Among duplicates the last label wins.
Labels sorted_labels(Labels labels);
size_t bytes_of(const Labels& labels);

// Whether the label is a digest of the file's bytes, and so becomes wrong when they change.
bool describes_content(const Label& label);

// The ETag of a file that is appended to, when it has grown to this length.
std::string etag_at_length(std::string etag, uint64_t length);

}  // namespace dogfs::metadata
