#pragma once
// The first checks of every operation and query on objects: the bucket and the object are as the
// sender saw them when it authorised the request, and the request's conditions hold. Pure reads.

#include <optional>

#include "core/namespace/rules/objects/version_history.h"

namespace dogfs::metadata {

// kDenied if the request names a POSIX user, because POSIX modes say nothing about S3's rights.
Result<> check_no_posix_caller(const Asker* asker);

struct FoundBucket {
  ObjectOutcome outcome = ObjectOutcome::kDone;
  InodeId id = {};
};
FoundBucket find_bucket(const Tables& tables, const BucketName& name);
uint64_t bucket_stamp(const Tables& tables, InodeId bucket);

struct FoundKey {
  ObjectOutcome outcome = ObjectOutcome::kDone;
  KeyPlace place = {};
};
// Looks up the bucket and the directories of an object's key. Fails for an invalid key.
Result<FoundKey> find_key(const Tables& tables, const ObjectName& name);

// Returns kStale unless `version` (absent: no object) is the version that the sender authorised.
ObjectOutcome check_precondition(const ObjectName& name, const std::optional<Version>& version);
// Checks the conditions on an existing version: kDone, kConditionFailed or kAppending.
ObjectOutcome check_conditions(const VersionHistory& history, const ObjectConditions& conditions,
                               const Version& version);
// Checks the precondition and the conditions of a write against the current version.
ObjectOutcome check_write(const Tables& tables, const KeyPlace& place, const ObjectWrite& write);

inline Response refused(ObjectOutcome outcome) { return ObjectChanged{.outcome = outcome}; }

}  // namespace dogfs::metadata
