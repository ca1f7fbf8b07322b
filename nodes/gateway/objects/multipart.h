#pragma once
// Uploads in parts. Each is a directory in the bucket, "%s3-uploads/ID", with a file for each part
// and, as its labels, the key and what the object is to have. To complete one, its parts are
// joined into the first of them, which then gets the name: no bytes are copied. Every step can be
// repeated, by who asks again after a lost answer.

#include <map>

#include "core/s3/checksum.h"
#include "nodes/gateway/objects/object_body.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"

namespace dogfs::nodes::s3api {

inline constexpr uint64_t kPartBytesMin = 5 * limits::kMiB;  // but for the last one
inline constexpr uint64_t kPartBytesMax = 5 * limits::kGiB;
inline constexpr uint64_t kPartsMax = 10'000;

struct Upload {
  std::string id;
  std::string path;
  Labels labels;

  // As the client chose it when the upload began.
  std::optional<s3::ChecksumKind> checksum() const;
};
using Parts = std::map<uint64_t, metadata::Attributes>;
using Uploads = std::map<std::pair<std::string, std::string>, metadata::Attributes>;  // key, id

// For the key of the call. Gives the id.
Task<s3::Result<std::string>> begin_upload(S3Call& call, Labels labels);
// The one that the parameter uploadId names. kNoSuchUpload.
Task<s3::Result<Upload>> find_upload(S3Call& call);
// The same, if it still takes parts.
Task<s3::Result<Upload>> find_open_upload(S3Call& call);
Task<s3::Result<Uploads>> open_uploads(S3Call& call, std::string prefix);

Task<s3::Result<>> store_part(S3Call& call, Upload& upload, uint64_t number, ObjectBody& body);
// `upload`: its path.
Task<s3::Result<Parts>> read_parts(S3Call& call, std::string upload);
// Makes the object of these parts. Without `only`, the headers of the call say on what condition.
Task<s3::Result<>> join_upload(S3Call& call, std::vector<s3::CompletedPart> asked,
                               std::optional<WriteCondition> only);
Task<s3::Result<>> remove_upload(S3Call& call, std::string id);

}  // namespace dogfs::nodes::s3api
