#pragma once
// The names of principals and resources in access policies. Errors are kMalformedPolicy, and their
// message completes a sentence about the name. Plain functions.

#include <string>
#include <string_view>

#include "core/s3/error.h"
#include "core/s3/policy/policy.h"

namespace dogfs::s3 {

inline constexpr std::string_view kRootName = "root";  // also the id of the root key

// Parses a principal: "arn:aws:iam::ANY:user/PATH/alice", "arn:aws:iam::ID:root", or a user id.
Result<NamedPrincipal> read_principal_name(std::string_view text);
// Whether the text is "arn:aws:iam::ACCOUNT:root" with an account that cannot be a DogFS user id.
bool is_foreign_account(std::string_view text);

// The path of a resource: the pattern for "bucket" or "bucket/key" in its ARN.
Result<std::string> read_resource_path(std::string_view arn);
bool can_name_bucket(std::string_view path);
bool can_name_object(std::string_view path);
// Whether the path begins with this bucket.
bool names_bucket(std::string_view path, std::string_view bucket);
// The path for the same keys in another bucket.
std::string moved_to_bucket(std::string_view path, std::string_view bucket);

}  // namespace dogfs::s3
