// What operations are called in policies, and that none can pass for another.
#include "core/s3/policy_actions.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

std::string on_key(std::string_view method, std::string_view query) {
  return action_of(method, true, true, http::parse_query(query).value());
}

std::string on_bucket(std::string_view method, std::string_view query) {
  return action_of(method, true, false, http::parse_query(query).value());
}

}  // namespace

TEST_CASE("each operation has the name that policies use") {
  CHECK_EQ(action_of("GET", false, false, {}), "s3:ListAllMyBuckets");
  CHECK_EQ(on_bucket("GET", "list-type=2&prefix=a"), "s3:ListBucket");
  CHECK_EQ(on_bucket("PUT", ""), "s3:CreateBucket");
  CHECK_EQ(on_bucket("PUT", "tagging"), "s3:PutBucketTagging");
  CHECK_EQ(on_bucket("DELETE", "tagging"), "s3:PutBucketTagging");
  CHECK_EQ(on_bucket("DELETE", "policy"), "s3:DeleteBucketPolicy");
  CHECK_EQ(on_key("GET", ""), "s3:GetObject");
  CHECK_EQ(on_key("HEAD", "versionId=null"), "s3:GetObjectVersion");
  CHECK_EQ(on_key("GET", "versionId=7"), "s3:GetObjectVersion");
  CHECK_EQ(on_key("GET", "acl&versionId=7"), "s3:GetObjectAcl");
  CHECK_EQ(on_key("PUT", "uploadId=1&partNumber=2"), "s3:PutObject");
  CHECK_EQ(on_key("DELETE", "uploadId=1"), "s3:AbortMultipartUpload");
  CHECK_EQ(on_key("PATCH", ""), "s3:Other");
}

TEST_CASE("grants of ACLs allow what S3 says") {
  CHECK_FALSE(grant_needed("s3:ListBucket")->of_object);
  CHECK(grant_needed("s3:GetObject")->of_object);
  CHECK_EQ(grant_needed("s3:PutObjectAcl")->permission, Permission::kWriteAcp);
  CHECK_FALSE(grant_needed("s3:PutBucketPolicy"));
  CHECK(is_about_object("s3:PutObjectTagging"));
  CHECK_FALSE(is_about_object("s3:PutObject"));
}

}  // namespace dogfs::s3
