#pragma once
// What the operations of S3 are called in policies, and which grant of an ACL allows each. Plain
// functions.

#include <optional>
#include <string>
#include <string_view>

#include "core/http/percent.h"
#include "core/s3/acl.h"

namespace dogfs::s3 {

// "s3:GetObject" for GET of a key. What is not known is "s3:Other", which owners may do.
std::string action_of(std::string_view method, bool on_bucket, bool on_key,
                      const http::Query& query);

// The grant that allows an action, of the object or of its bucket.
struct GrantNeeded {
  bool of_object = false;
  Permission permission = Permission::kRead;
};
std::optional<GrantNeeded> grant_needed(std::string_view action);

// It needs the object to be there, and goes by who owns that.
bool is_about_object(std::string_view action);

// The parameter of a query has a say in which action it is.
bool is_subresource(std::string_view parameter);

}  // namespace dogfs::s3
