#pragma once
// Functions that the sources of ObjectStore share. They convert S3 requests to metadata names, and
// the cluster's refusals to S3 errors. Internal to this folder.

#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

// The most times that a request is re-authorised because its bucket or object keeps changing.
inline constexpr int kStaleAttemptsMax = 32;

metadata::BucketName bucket_name_of(const ObjectRequest& request);
// Names the request's object. A version that the authorisation looked at becomes a precondition.
metadata::ObjectName object_name_of(const ObjectRequest& request);
s3::Result<> check_key(std::string_view key);
// S3's error for an outcome. kStale becomes a SlowDown that is_stale() recognises.
s3::Error refusal_of(metadata::ObjectOutcome outcome);
bool is_stale(const s3::Error& error);
ChangedVersion version_of(metadata::ObjectChanged changed);
// Like to_s3_error(), for a call that named an encryption key: kNotFound then refers to that key.
s3::Error translate_with_key(const Error& error);
// Returns `labels` plus those that the request's authorisation added, such as the ACL.
Labels with_granted(Labels labels, const ObjectRequest& request);
// Whether the cluster's version is below metadata::kObjectRowsVersion.
bool is_on_old_cluster(const Bucket& bucket);
// Whether this multipart upload began below cluster version metadata::kObjectRowsVersion.
bool began_on_old_cluster(std::string_view upload);

// Authorises and runs a query, with retries. `make` builds the query after each authorisation.
template <class Answer, class Make>
Task<s3::Result<Answer>> ObjectStore::ask(ObjectRequest& request, Make make) {
  CO_TRY_VOID(co_await admit(request));
  for (int attempt = 0;; ++attempt) {
    CO_TRY(answer, to_s3_error(co_await reader_of(request).ask_objects<Answer>(make())));
    if (answer.outcome == metadata::ObjectOutcome::kDone) co_return std::move(answer);
    CO_TRY_VOID(co_await recover(request, answer.outcome, attempt));
  }
}

}  // namespace dogfs::nodes
