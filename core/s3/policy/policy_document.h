#pragma once
// PolicyDocument: the statements of an access policy, as its JSON is read. There is one reader for
// new and stored policies: it notes the first flaw, marks each part that it cannot enforce, and
// goes on. Plain values, for Policy alone.

#include <string>
#include <string_view>
#include <vector>

#include "core/s3/policy/policy.h"
#include "core/s3/policy/policy_condition.h"

namespace dogfs::s3 {

// A statement's Action, NotAction, Resource or NotResource element.
struct PolicyElement {
  std::vector<PolicyPattern> patterns;
  bool negated = false;
  bool incomplete = false;  // some item could not be parsed, and is missing from `patterns`
};

struct PolicyPrincipals {
  bool everybody = false;
  std::vector<std::string> names;
  std::vector<std::string> ids;
  bool negated = false;
  bool incomplete = false;
};

struct PolicyStatement {
  std::string sid;
  bool allows = false;
  PolicyPrincipals principals;  // in a user's policy: everybody
  PolicyElement actions;        // in lower case
  PolicyElement resources;
  std::vector<PolicyCondition> conditions;
  bool incomplete = false;  // a condition or a field is not understood
  bool uses_object_tags = false;
};

struct PolicyDocument {
  std::string name;
  bool of_bucket = false;
  bool readable = false;
  std::vector<PolicyStatement> statements = {};
  std::vector<NamedPrincipal> principals = {};
  std::string flaw = {};  // the first error found, and where in the document it is
};

// `name` is the policy's name, or the bucket's name for a bucket policy.
PolicyDocument read_policy_document(std::string_view json, std::string name, bool of_bucket);

}  // namespace dogfs::s3
