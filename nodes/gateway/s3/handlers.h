#pragma once
// What the S3 API does, an operation each. A handler answers the call, or gives the error that its
// client is to get. Found by the table in s3_routes.cc.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

using Done = s3::Result<>;

// Buckets (s3_buckets.cc).
Task<Done> list_buckets(S3Call& call);
Task<Done> create_bucket(S3Call& call);
Task<Done> head_bucket(S3Call& call);
Task<Done> delete_bucket(S3Call& call);
Task<Done> get_location(S3Call& call);
Task<Done> answer_encryption(S3Call& call);
Task<Done> get_versioning(S3Call& call);
Task<Done> put_versioning(S3Call& call);
Task<Done> get_acl(S3Call& call);
Task<Done> put_acl(S3Call& call);

// Who else may use a bucket, and whose its objects are (s3_policies.cc).
Task<Done> get_policy(S3Call& call);
Task<Done> put_policy(S3Call& call);
Task<Done> delete_policy(S3Call& call);
Task<Done> get_policy_status(S3Call& call);
Task<Done> get_public_access_block(S3Call& call);
Task<Done> put_public_access_block(S3Call& call);
Task<Done> delete_public_access_block(S3Call& call);
Task<Done> get_ownership(S3Call& call);
Task<Done> put_ownership(S3Call& call);
Task<Done> delete_ownership(S3Call& call);

// Object lock (s3_locks.cc).
Task<Done> get_lock_configuration(S3Call& call);
Task<Done> put_lock_configuration(S3Call& call);
Task<Done> get_retention(S3Call& call);
Task<Done> put_retention(S3Call& call);
Task<Done> get_legal_hold(S3Call& call);
Task<Done> put_legal_hold(S3Call& call);

// What expires (s3_lifecycle.cc).
Task<Done> get_lifecycle(S3Call& call);
Task<Done> put_lifecycle(S3Call& call);
Task<Done> delete_lifecycle(S3Call& call);

// Listings (s3_lists.cc).
Task<Done> list_objects(S3Call& call);
Task<Done> list_objects_v2(S3Call& call);
Task<Done> list_versions(S3Call& call);

// Objects (s3_objects.cc, s3_reads.cc, s3_removals.cc).
Task<Done> put_object(S3Call& call);
Task<Done> copy_object(S3Call& call);
Task<Done> get_object(S3Call& call);
Task<Done> head_object(S3Call& call);
Task<Done> get_attributes(S3Call& call);
Task<Done> delete_object(S3Call& call);
Task<Done> delete_objects(S3Call& call);

// Tags (s3_tags.cc), of an object or a bucket.
Task<Done> get_tags(S3Call& call);
Task<Done> put_tags(S3Call& call);
Task<Done> delete_tags(S3Call& call);

// Uploads from forms of web pages (s3_forms.cc).
Task<Done> post_form(S3Call& call);

// Which web pages may use a bucket (s3_cors.cc).
Task<Done> get_cors(S3Call& call);
Task<Done> put_cors(S3Call& call);
Task<Done> delete_cors(S3Call& call);

// Uploads in parts (s3_uploads.cc).
Task<Done> create_upload(S3Call& call);
Task<Done> upload_part(S3Call& call);
Task<Done> copy_part(S3Call& call);
Task<Done> list_parts(S3Call& call);
Task<Done> list_uploads(S3Call& call);
Task<Done> complete_upload(S3Call& call);
Task<Done> abort_upload(S3Call& call);

}  // namespace dogfs::nodes::s3api
