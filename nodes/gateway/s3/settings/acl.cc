// ACLs of buckets and objects.

#include "core/s3/acl.h"

#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/reads.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/rights.h"
#include "nodes/gateway/s3/settings/settings.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

struct AclChange {
  std::string document;  // empty: the headers name the ACL
  LabelChanges changes;  // computed by the last call of decide_acl()
};

s3::Result<s3::Acl> requested_acl(const S3Call& call, std::string_view document,
                                  const std::string& owner, const Bucket& bucket) {
  const bool by_headers = s3::has_acl_headers(call.headers);
  if (!by_headers && document.empty())
    return s3::with_detail(s3::refuse(ErrorCode::kMissingSecurityHeader,
                                      "The request needs x-amz-acl, x-amz-grant-* or a document"),
                           "MissingHeaderName", "x-amz-acl");
  if (by_headers && !document.empty())
    return s3::refuse(ErrorCode::kInvalidRequest,
                      "Name the ACL in headers or in a document, not in both");
  if (by_headers) return s3::read_acl_headers(call.headers, owner, bucket.owner);
  TRY(acl, s3::read_acl(document));
  if (!acl.owner.empty() && acl.owner != owner)
    return s3::refuse(ErrorCode::kAccessDenied, "Access Denied: an ACL cannot change the owner");
  acl.owner = owner;
  return acl;
}

// Part of the access decision, because the result depends on the owner and the bucket's settings.
Task<Done> decide_acl(S3Call& call, ObjectRequest& request, AclChange& change) {
  const BucketPointer bucket = request.bucket;
  if (bucket->ownership == s3::kOwnerEnforced &&
      call.headers.get("x-amz-acl") != "bucket-owner-full-control")
    co_return s3::refuse(ErrorCode::kAccessControlListNotSupported,
                         "The bucket does not allow ACLs");
  std::string owner = bucket->owner;
  if (!request.key.empty()) {
    CO_TRY(object, co_await call.objects.look(request));
    if (object) owner = bucket->acl_of(object->labels).owner;
  }
  CO_TRY(asked, requested_acl(call, change.document, owner, *bucket));
  CO_TRY(acl, co_await call.access.resolve_grantees(call.caller, std::move(asked)));
  if (acl.is_public() && bucket->block.block_acls)
    co_return s3::refuse(ErrorCode::kAccessDenied,
                         "Access Denied: the bucket's public access block refuses public ACLs");
  change.changes.labels = {
      {metadata::LabelKind::kXattr, std::string(metadata::kAclLabel), s3::acl_text(acl)}};
  co_return Done();
}

Task<Done> read_acl_change(S3Call& call, AclChange& change) {
  CO_TRY(body, co_await admit_document(call));
  change.document = std::move(body);
  guard(call, [&](ObjectRequest& request) { return decide_acl(call, request, change); });
  co_return Done();
}

}  // namespace

Task<Done> get_bucket_acl(S3Call& call) {
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  co_return co_await call.answer(s3::acl_document(call.bucket().acl));
}

Task<Done> put_bucket_acl(S3Call& call) {
  AclChange change;
  CO_TRY_VOID(co_await read_acl_change(call, change));
  CO_TRY_VOID(co_await call.objects.change_bucket(call.request, [&] { return change.changes; }));
  co_return co_await call.answer(200);
}

Task<Done> get_object_acl(S3Call& call) {
  CO_TRY(object, co_await find_object(call));
  co_return co_await call.answer(s3::acl_document(call.bucket().acl_of(object.labels)));
}

Task<Done> put_object_acl(S3Call& call) {
  AclChange change;
  CO_TRY_VOID(co_await read_acl_change(call, change));
  co_return co_await change_object(call, [&] { return change.changes; }, 200);
}

}  // namespace dogfs::nodes::s3api
