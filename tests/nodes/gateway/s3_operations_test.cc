// Checks the table of S3 operations against the actions and condition keys that policies know.
#include <algorithm>
#include <set>

#include "core/s3/policy/policy_actions.h"
#include "core/s3/policy/policy_keys.h"
#include "nodes/access/decision.h"
#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/s3/condition_keys.h"
#include "nodes/gateway/s3/operations.h"

#include "tests/doctest.h"

namespace dogfs::nodes::s3api {
namespace {

// Returns the condition keys that any S3 operation supplies, normalised and without a trailing "*".
std::set<std::string> keys_of_all_rows() {
  std::set<std::string> keys;
  for (const Operation& operation : operations())
    for (const std::string_view key : supplied_keys(operation))
      keys.insert(s3::policy_key(key.substr(0, key.find('*'))));
  return keys;
}

TEST_CASE("every operation needs a right, and a policy can name each of its actions") {
  for (const Operation& operation : operations()) {
    CAPTURE(operation.name);
    const RequiredRight& first = operation.rights[0];
    CHECK_EQ(first.action.empty(), operation.method == "OPTIONS");
    CHECK((first.needed == nullptr));
    CHECK((first.subject == ActionSubject::kNamed || first.subject == ActionSubject::kAccount));
    for (const RequiredRight& right : operation.rights) {
      if (right.action.empty()) continue;
      const s3::PolicyAction* action = s3::find_action(right.action);
      REQUIRE(action != nullptr);
      CHECK_EQ(action->name, right.action);
    }
  }
}

TEST_CASE("every condition key that a policy may name is supplied, or no request has it") {
  // These condition keys concern AWS services and multi-factor authentication.
  const std::set<std::string_view> absent = {"aws:multifactorauthage",
                                             "aws:multifactorauthpresent",
                                             "aws:principalorgid",
                                             "aws:sourceaccount",
                                             "aws:sourcearn",
                                             "aws:sourceowner",
                                             "aws:sourcevpc",
                                             "aws:sourcevpce",
                                             "s3:dataaccesspointaccount",
                                             "s3:dataaccesspointarn"};
  HttpRequest request;
  request.peer.host = "127.0.0.1";
  request.headers.add("referer", "a page");
  request.headers.add("user-agent", "a program");
  const AccessFacts of_connection = http_facts(request);
  const std::set<std::string> of_rows = keys_of_all_rows();
  for (const s3::ConditionKey& key : s3::condition_keys()) {
    CAPTURE(key.name);
    const bool supplied = of_rows.contains(std::string(key.name)) ||
                          is_supplied_by_decision(key.name) ||
                          !of_connection.find(key.name).empty();
    CHECK_NE(supplied, absent.contains(key.name));
  }
}

TEST_CASE("a policy can name every condition key that a row supplies") {
  for (const std::string& key : keys_of_all_rows()) {
    CAPTURE(key);
    CHECK_EQ(std::ranges::count(s3::condition_keys(), key, &s3::ConditionKey::name), 1);
  }
}

}  // namespace
}  // namespace dogfs::nodes::s3api
