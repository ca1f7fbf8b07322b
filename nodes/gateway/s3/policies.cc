// What a bucket says of who may use it, beside its ACL: its policy, its public access block, and
// whom objects in it belong to. Labels of its directory.

#include "core/s3/acl.h"
#include "core/s3/policy.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

}  // namespace

Task<Done> get_policy(S3Call& call) {
  CO_TRY(text, co_await bucket_label(call, std::string(kPolicyLabel)));
  if (text.empty())
    co_return s3::refuse(ErrorCode::kNoSuchBucketPolicy, "The bucket policy does not exist");
  HttpResponse response;
  response.headers.add("content-type", "application/json");
  (void)co_await call.exchange.answer(std::move(response), std::move(text));
  co_return Done();
}

Task<Done> put_policy(S3Call& call) {
  CO_TRY(text, co_await call.read_xml());
  CO_TRY(policy, s3::Policy::of_bucket(text, call.bucket));
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  if (bucket.block.block_policy && policy.is_public())
    co_return s3::refuse(ErrorCode::kAccessDenied,
                         "Access Denied: the bucket's public access block refuses public policies");
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kPolicyLabel), std::move(text)));
  co_return co_await call.answer(204);
}

Task<Done> delete_policy(S3Call& call) {
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kPolicyLabel), std::nullopt));
  co_return co_await call.answer(204);
}

Task<Done> get_policy_status(S3Call& call) {
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  const bool by_acl = bucket.acl.is_public() && !bucket.block.ignore_acls;
  const bool by_policy =
      bucket.policy && bucket.policy->is_public() && !bucket.block.restrict_buckets;
  s3::XmlWriter xml("PolicyStatus");
  xml.flag("IsPublic", by_acl || by_policy);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> get_public_access_block(S3Call& call) {
  CO_TRY(text, co_await bucket_label(call, std::string(kPublicAccessLabel)));
  if (text.empty())
    co_return s3::refuse(ErrorCode::kNoSuchPublicAccessBlockConfiguration,
                         "The public access block configuration was not found");
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  co_return co_await call.answer(s3::public_access_block_document(bucket.block));
}

Task<Done> put_public_access_block(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(block, s3::read_public_access_block(body));
  std::string text;
  for (const bool flag :
       {block.block_acls, block.ignore_acls, block.block_policy, block.restrict_buckets})
    text += flag ? '1' : '0';
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kPublicAccessLabel), std::move(text)));
  co_return co_await call.answer(200);
}

Task<Done> delete_public_access_block(S3Call& call) {
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kPublicAccessLabel), std::nullopt));
  co_return co_await call.answer(204);
}

Task<Done> get_ownership(S3Call& call) {
  CO_TRY(text, co_await bucket_label(call, std::string(kOwnershipLabel)));
  if (text.empty())
    co_return s3::refuse(ErrorCode::kOwnershipControlsNotFoundError,
                         "The bucket ownership controls were not found");
  s3::XmlWriter xml("OwnershipControls");
  {
    const auto rule = xml.in("Rule");
    xml.text("ObjectOwnership", text);
  }
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_ownership(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(ownership, s3::read_ownership(body));
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  if (ownership == s3::kOwnerEnforced && bucket.acl != s3::private_acl(bucket.owner))
    co_return s3::refuse(ErrorCode::kInvalidBucketAclWithObjectOwnership,
                         "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced "
                         "setting");
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kOwnershipLabel), std::move(ownership)));
  co_return co_await call.answer(200);
}

Task<Done> delete_ownership(S3Call& call) {
  CO_TRY_VOID(co_await set_bucket_label(call, std::string(kOwnershipLabel), std::nullopt));
  co_return co_await call.answer(204);
}

}  // namespace dogfs::nodes::s3api
