#pragma once
// What the files of ObjectStore share: how a request is named to the cluster, and how the cluster's
// refusals become those of S3. Internal to this folder.

#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

// Others may keep changing the bucket or the object.
inline constexpr int kStaleAttemptsMax = 32;

metadata::BucketName bucket_name_of(const ObjectRequest& request);
// With the object that the decision looked at.
metadata::ObjectName object_name_of(const ObjectRequest& request);
s3::Result<> check_key(std::string_view key);
// For kStale a SlowDown, which is_stale() knows.
s3::Error refusal_of(metadata::ObjectOutcome outcome);
bool is_stale(const s3::Error& error);
ChangedVersion version_of(metadata::ObjectChanged changed);
// Of a call that named a key of the ring.
s3::Error translate_with_key(const Error& error);
// The request's labels, and those that its decision granted.
Labels with_granted(Labels labels, const ObjectRequest& request);

// `make` gives the query after each decision.
template <class Answer, class Make>
Task<s3::Result<Answer>> ObjectStore::ask(ObjectRequest& request, Make make) {
  CO_TRY_VOID(co_await admit(request));
  for (int attempt = 0;; ++attempt) {
    CO_TRY(answer, translate(co_await client_.ask_objects<Answer>(make())));
    if (answer.outcome == metadata::ObjectOutcome::kDone) co_return std::move(answer);
    CO_TRY_VOID(co_await recover(request, answer.outcome, attempt));
  }
}

}  // namespace dogfs::nodes
