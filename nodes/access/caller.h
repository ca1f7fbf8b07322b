#pragma once
// Caller: the user who signed a request or logged in, with the access policies that the user had
// at that moment. A plain value.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/s3/acl.h"
#include "core/s3/policy/policy.h"

namespace dogfs::nodes {

struct Caller {
  std::string access_key;
  std::string id;  // as in owners and grants; empty: anonymous
  std::string name;
  bool root = false;
  std::vector<s3::Policy> policies;  // the policies of the user and of its groups
  // Set only for temporary credentials: their expiry in seconds since 1970, and a session policy
  // that must also allow each request.
  std::optional<int64_t> ends = {};
  std::optional<s3::Policy> session_policy = {};

  bool anonymous() const { return id.empty(); }
  bool temporary() const { return ends.has_value(); }
  bool uses_single_sign_on() const { return s3::is_person_id(id); }
  // Everybody who comes by single sign-on has the same role.
  std::string arn() const {
    return uses_single_sign_on() ? "arn:aws:iam:::role/sso" : "arn:aws:iam:::user/" + name;
  }
};

}  // namespace dogfs::nodes
