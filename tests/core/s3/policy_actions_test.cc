// Tests the actions that access policies can name, and the ACL grants that allow them.
#include "core/s3/policy/policy_actions.h"

#include "tests/doctest.h"

namespace dogfs::s3 {

TEST_CASE("actions are found whatever their case") {
  REQUIRE(find_action("S3:getobject") != nullptr);
  CHECK_EQ(find_action("S3:getobject")->name, "s3:GetObject");
  CHECK(find_action("s3:ListBucket")->target == ActionTarget::kBucket);
  CHECK(find_action("admin:Prometheus")->target == ActionTarget::kCluster);
  CHECK(find_action("s3:GetObjects") == nullptr);
  CHECK(find_action("s3:Get*") == nullptr);
}

TEST_CASE("versions have their own actions") {
  CHECK_EQ(action_on_version("s3:GetObject"), "s3:GetObjectVersion");
  CHECK_EQ(action_on_version("s3:DeleteObject"), "s3:DeleteObjectVersion");
  CHECK_EQ(action_on_version("s3:PutObjectTagging"), "s3:PutObjectVersionTagging");
  CHECK_EQ(action_on_version("s3:PutObjectRetention"), "s3:PutObjectRetention");
  for (const PolicyAction& action : policy_actions())
    CHECK_MESSAGE(find_action(action_on_version(action.name)) != nullptr, action.name);
}

TEST_CASE("grants of ACLs allow the actions that S3 names for them") {
  CHECK_FALSE(acl_rule("s3:ListBucket").of_object);
  CHECK(acl_rule("s3:GetObjectVersion").of_object);
  CHECK(acl_rule("s3:PutObjectVersionAcl").permission == Permission::kWriteAcp);
  CHECK(acl_rule("s3:DeleteObject").permission == Permission::kWrite);
  for (const char* action :
       {"s3:PutBucketPolicy", "s3:DeleteObjectVersion", "s3:PutObjectRetention",
        "s3:PutObjectLegalHold", "s3:BypassGovernanceRetention"}) {
    CHECK_FALSE_MESSAGE(acl_rule(action).permission, action);
    CHECK_FALSE_MESSAGE(acl_rule(action).of_object, action);
  }
}

}  // namespace dogfs::s3
