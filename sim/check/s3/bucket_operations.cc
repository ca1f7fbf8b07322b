// The operations on a bucket as a whole.

#include <algorithm>

#include "sim/check/s3/evaluation.h"
#include "sim/check/s3/listings.h"

namespace dogfs::sim::model {

void Evaluation::create_bucket() {
  require_right(right_to(site_, BucketState(), {.who = request_.who, .action = "s3:CreateBucket"}));
  if (before_.exists) {
    // In us-east-1 an owner who creates the bucket again gets 200. The owner is never told
    // that the name is taken; other users may have the bucket in their list, too.
    may_refuse_if(true, Status::kBucketOwned);
    return refuse_if(request_.who != before_.owner, Status::kBucketExists);
  }
  after_.exists = true;
  after_.owner = request_.who;
  after_.acl = request_.acl;
  after_.object_lock = request_.object_lock;
  if (request_.object_lock) after_.versioning = Versioning::kEnabled;
}

void Evaluation::delete_bucket() {
  require_right("s3:DeleteBucket");
  refuse_if(std::ranges::any_of(before_.keys,
                                [](const auto& key) { return !key.second.versions.empty(); }),
            Status::kBucketNotEmpty);
  after_ = {};
  after_.trash = before_.trash;
  after_.former_sses = before_.former_sses;
  after_.sources_read = before_.sources_read;
}

void Evaluation::configure() {
  switch (request_.verb) {
    case Verb::kGetVersioning:
      answer_.versioning = before_.versioning;
      return require_right("s3:GetBucketVersioning");
    case Verb::kSetVersioning:
      refuse_if(before_.object_lock && request_.versioning != Versioning::kEnabled,
                Status::kBucketState);
      after_.versioning = request_.versioning;
      return require_right("s3:PutBucketVersioning");
    case Verb::kSetDefaultRetention:
      refuse_if(before_.versioning != Versioning::kEnabled, Status::kBucketState);
      after_.object_lock = true;
      after_.default_retention = request_.retention.mode;
      return require_right("s3:PutBucketObjectLockConfiguration");
    case Verb::kSetPolicy:
      after_.policy = request_.policy;
      after_.policy_serial = moment_.serial;
      // No bucket policy can stop the owner from changing that policy.
      if (request_.who == before_.owner) return;
      return require_right(request_.policy.empty() ? "s3:DeleteBucketPolicy"
                                                   : "s3:PutBucketPolicy");
    case Verb::kSetBucketAcl:
      check_acl_allowed();
      after_.acl = request_.acl;
      return require_right("s3:PutBucketAcl");
    case Verb::kSetOwnership:
      refuse_if(request_.enables && before_.acl != Acl::kPrivate, Status::kInvalid);
      after_.owner_enforced = request_.enables;
      return require_right("s3:PutBucketOwnershipControls");
    case Verb::kSetPublicAccessBlock:
      after_.blocks_public_acls = request_.enables;
      return require_right("s3:PutBucketPublicAccessBlock");
    case Verb::kSetLifecycle:
      after_.lifecycle = request_.lifecycle;
      after_.lifecycle_serial = moment_.serial;
      return require_right("s3:PutLifecycleConfiguration");
    default: after_.quotas[request_.prefix] = *request_.length;
  }
}

void Evaluation::list() {
  if (request_.verb == Verb::kList) require_right("s3:ListBucket");
  if (request_.verb == Verb::kListVersions) require_right("s3:ListBucketVersions");
  if (request_.verb == Verb::kListUploads) require_right("s3:ListBucketMultipartUploads");
  pages_ = list_pages(before_, request_);
}

// Models ListBuckets for the root key, or for a user who may not list other users' buckets.
void Evaluation::list_buckets() {
  if (before_.exists && (request_.who == Requester::kRoot || request_.who == before_.owner))
    answer_.items.emplace_back();
}

void Evaluation::list_trash() {
  for (const Trashed& entry : before_.trash)
    answer_.items.push_back({.key = entry.key, .id = entry.id});
}

}  // namespace dogfs::sim::model
