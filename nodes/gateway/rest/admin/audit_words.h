#pragma once
// The operations of the audit log in words, for people who read and search it. The log itself keeps
// the names that programs rely on. Pure.

#include <string>
#include <string_view>

namespace dogfs::nodes {

// "Save access policy" for "rest:PUT policies/*"; "Put object" for S3's PutObject.
std::string operation_title(std::string_view operation);

}  // namespace dogfs::nodes
