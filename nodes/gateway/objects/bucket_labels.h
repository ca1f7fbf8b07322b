#pragma once
// What is configured for a bucket lies in labels of its directory, one for each subject. Here they
// are read as they are now, and changed. Together they have the room that the labels of any
// directory have. All of these can give kNoSuchBucket.

#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

// The documents of S3.
inline constexpr std::string_view kLockConfigurationLabel = "s3.object-lock";
inline constexpr std::string_view kLifecycleLabel = "s3.lifecycle";

Task<s3::Result<Labels>> bucket_labels(S3Call& call);
// Empty: there is none.
Task<s3::Result<std::string>> bucket_label(S3Call& call, std::string name);
// Without a value it goes.
Task<s3::Result<>> set_bucket_label(S3Call& call, std::string name,
                                    std::optional<std::string> value);

}  // namespace dogfs::nodes
