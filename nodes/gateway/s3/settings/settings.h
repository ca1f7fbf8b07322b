#pragma once
// Settings of a bucket, each of which is one of its labels. A change is one log entry, and is
// authorised against the settings that it replaces. Plain functions.

#include <optional>
#include <string>
#include <string_view>

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Reads a bucket's current setting, or fails with `missing`. `name` is for the error message.
Task<s3::Result<std::string>> read_setting(S3Call& call, std::string label, s3::ErrorCode missing,
                                           std::string name);
// Stores the setting, or removes it, and answers with `status`.
Task<Done> change_setting(S3Call& call, std::string label, std::optional<std::string> value,
                          int status);
Task<Done> change_settings(S3Call& call, LabelChanges changes, int status);
// Changes labels of the call's object, and answers with `status`.
Task<Done> change_object(S3Call& call, ObjectStore::ObjectChanges changes, int status);

}  // namespace dogfs::nodes::s3api
