#pragma once
// The access decision: whether a caller may do an action, and why. Pure functions, shared by the
// gateway, the metadata leader and `dogfs admin user-policy check`. The first rule that fits
// decides:
//
//   1. The root key may do everything.
//   2. A Deny in a policy of the caller denies, and so does a session policy that does not allow.
//   3. The bucket's owner may get, put and delete the bucket policy.
//   4. A Deny in the bucket policy denies.
//   5. An Allow in any of these policies allows.
//   6. Ownership or an ACL allows (core/s3/policy/policy_actions.h says whose).
//
// In a tree snapshot the old ACL and the old tags of an object allow nothing. Anonymous callers are
// denied there, and so is every user if the bucket was removed.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/access/access_facts.h"
#include "nodes/access/bucket.h"
#include "nodes/access/caller.h"

namespace dogfs::nodes {

// An internal condition key, which policies cannot use: the id of the user who began the request's
// multipart upload. That user may list its parts and abort it, unless the bucket has ACLs disabled.
inline constexpr std::string_view kInitiatorFact = "dogfs:initiator";
// An internal condition key, which policies cannot use: the object's stored ACL.
inline constexpr std::string_view kObjectAclFact = "dogfs:acl";

// The inputs that an access decision has read. A cached verdict holds while they are unchanged.
struct AccessBasis {
  struct Fact {
    std::string key;
    std::vector<std::string> values;
  };
  size_t key_bytes = 0;  // length of the key prefix read; the whole key or more if its end mattered
  std::vector<Fact> facts;
};

// The input of an access decision. Everything that it refers to must outlive it.
struct AccessQuestion {
  enum class Object : uint8_t {
    kNotLookedUp,
    kFound,
    kMissing,  // the object is absent, or is a delete marker
    kNew,      // the request is about to create the object
  };

  const Caller& caller;
  const AccessFacts& facts;
  std::string_view action;  // "s3:GetObject", also for a version
  std::string_view bucket_name = {};
  const Bucket* bucket = nullptr;  // null: no bucket's policy or ACL applies
  std::string_view key = {};
  std::string_view version = {};  // empty: the current version
  Object object = Object::kNotLookedUp;
  const metadata::Labels* labels = nullptr;  // the object's labels, if it was found
  int64_t now = 0;                           // seconds since 1970
  // If the object was not looked up: decide on the assumption that it exists.
  bool assumes_object = false;
  AccessBasis* basis = nullptr;  // if set, records which inputs the decision read

  // Sets `object` and `labels` from a lookup.
  void set_object(const std::optional<metadata::ObjectVersion>& found);
};

struct AccessVerdict {
  enum class Outcome : uint8_t {
    kDenied,
    kAllowed,
    kMissing,      // not allowed, but the caller may learn that there is no such object
    kNeedsObject,  // look the object up, and ask again
  };
  enum class Ground : uint8_t {
    kNothingAllows,
    kRootKey,
    kUserPolicy,
    kBucketPolicy,
    kBucketOwner,
    kObjectOwner,
    kBucketAcl,
    kObjectAcl,
    kOwnBuckets,     // everybody may ask for the list of its own buckets
    kMissingObject,  // only callers who may list the bucket learn that the object is absent
  };

  Outcome outcome = Outcome::kDenied;
  Ground ground = Ground::kNothingAllows;
  std::string policy = {};       // the name of the deciding policy, or of its bucket
  s3::PolicyRuling ruling = {};  // the result of the deciding policy

  bool allowed() const { return outcome == Outcome::kAllowed; }
};

AccessVerdict decide_access(const AccessQuestion& question);
// Returns the values of a condition key, and records the read in `question.basis` for the verdict
// cache. All reads of time, facts and labels go through here. `key` comes from s3::policy_key().
std::vector<std::string> condition_values_of(const AccessQuestion& question, std::string_view key);
// The action to authorise: its per-version variant if the question names an object version.
std::string_view effective_action(const AccessQuestion& question);
// Whether the access decision computes this condition key itself, and ignores a value that the
// request supplies. `key` comes from s3::policy_key().
bool is_supplied_by_decision(std::string_view key);

}  // namespace dogfs::nodes
