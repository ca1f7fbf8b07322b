#pragma once
// Caller: the user who signed a request or logged in, with the access policies that the user had
// at that moment. A plain value.

#include <string>
#include <vector>

#include "core/s3/policy.h"

namespace dogfs::nodes {

struct Caller {
  std::string access_key;
  std::string id;  // as in owners and grants; empty: anonymous
  std::string name;
  bool root = false;
  std::vector<s3::Policy> policies;  // of the user and its groups

  bool anonymous() const { return id.empty(); }
};

}  // namespace dogfs::nodes
