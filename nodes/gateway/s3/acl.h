#pragma once
// What operations that make objects and buckets share of ownership and ACLs. The handlers
// themselves are in s3_handlers.h.

#include <optional>
#include <string>

#include "core/s3/acl.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Before an operation that stores an object, or begins or completes an upload: has it belong to
// whom it should, with the ACL that `headers` ask for: those of the request, or x-amz-acl with what
// a form says. kAccessControlListNotSupported, kAccessDenied, kInvalidArgument.
Task<s3::Result<>> prepare_ownership(S3Call& call, http::Headers headers);
// Those that speak of ACLs.
http::Headers acl_headers(const http::Headers& headers);

// kAccessDenied when the request has this header, and it names another owner than the bucket's.
Task<s3::Result<>> check_expected_owner(S3Call& call, std::string header);

// An ACL with addresses of mail as ids. kInvalidArgument: there is no such user;
// kUnresolvableGrantByEmailAddress.
Task<s3::Result<s3::Acl>> resolve_grantees(S3Call& call, s3::Acl acl);

// Who began an upload, and whose the object is to be, by the labels of the upload's directory: for
// lists of uploads and of parts.
void write_upload_owner(const S3Call& call, s3::XmlWriter& xml, const Labels& labels);

}  // namespace dogfs::nodes::s3api
