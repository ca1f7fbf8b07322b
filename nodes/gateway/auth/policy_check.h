#pragma once
// The question whether a user may do an action, and which rule decides: for `dogfs admin
// user-policy check` and the console. It changes nothing.

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "nodes/gateway/auth/users.h"
#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

struct PolicyCheck {
  std::string user;  // "*": an anonymous caller
  std::string action;
  std::string resource;
  std::string version;
  std::vector<std::string> conditions;  // KEY=VALUE
};

// The verdict, with "allowed" and "reason". kInvalid; kNotFound: the user or the bucket.
Task<Result<nlohmann::json>> explain_access(Users& users, ObjectStore& objects, PolicyCheck check,
                                            WallTime now);

}  // namespace dogfs::nodes
