#pragma once
// The settings of a bucket and of an object, as typed values: the model reads no XML and no JSON.
// Plain values.

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "sim/check/s3/conditions.h"

namespace dogfs::sim::model {

enum class Requester : uint8_t { kRoot, kAlice, kBob, kCarol, kAnonymous };
inline constexpr size_t kCallers = 5;

enum class Versioning : uint8_t { kNever, kEnabled, kSuspended };

// The canned ACLs.
enum class Acl : uint8_t { kPrivate, kPublicRead, kPublicReadWrite, kAuthenticatedRead };

// Server-side encryption: none, SSE-S3, aws:kms with one key, and SSE-C with two keys.
enum class Sse : uint8_t { kNone, kS3, kKms, kCustomerA, kCustomerB };
inline constexpr std::string_view kKmsKeyName = "objects";
constexpr bool is_customer(Sse sse) { return sse >= Sse::kCustomerA; }

// The set of encryption kinds that an object may have. An SSE-C key is always the only member.
using SseSet = std::bitset<std::to_underlying(Sse::kCustomerB) + 1>;
constexpr SseSet sse_set_of(Sse sse) { return {1U << std::to_underlying(sse)}; }
inline bool has(SseSet kinds, Sse sse) { return kinds[std::to_underlying(sse)]; }
// Returns the SSE-C key in `kinds`, or kNone.
inline Sse customer_key_of(SseSet kinds) {
  if (has(kinds, Sse::kCustomerA)) return Sse::kCustomerA;
  return has(kinds, Sse::kCustomerB) ? Sse::kCustomerB : Sse::kNone;
}

enum class LockMode : uint8_t { kNone, kGovernance, kCompliance };

struct Retention {
  LockMode mode = LockMode::kNone;
  Instant until{};
  bool operator==(const Retention&) const = default;
};
// A default retention lasts a day. Runs are much shorter, so all of them end at this time.
inline constexpr Instant kDefaultRetentionEnds{std::chrono::hours(24)};

// Objects have one tag at most, with this name. An empty value stands for no tag.
inline constexpr std::string_view kTagName = "colour";

// A statement of an access policy. Its resources are the bucket, and the keys with the prefixes.
struct Statement {
  bool deny = false;
  std::vector<Requester> principals = {};  // none: everybody, or the user who has this policy
  std::vector<std::string> actions;        // with wildcards
  std::vector<std::string> prefixes = {""};
  std::vector<Condition> conditions = {};  // all must hold
  bool not_principals = false;             // NotPrincipal instead of Principal
  bool not_actions = false;                // NotAction instead of Action
  bool not_prefixes = false;               // NotResource, which then names only the keys
};
using Policy = std::vector<Statement>;

// An S3 lifecycle rule. A day count of 0 disables that action.
struct Rule {
  std::string prefix = {};
  std::string tag = {};
  uint32_t days = 0;
  uint32_t noncurrent_days = 0;
  uint32_t newer_versions_kept = 0;
  uint32_t upload_days = 0;
  bool lone_markers = false;  // S3's lifecycle action ExpiredObjectDeleteMarker
  std::optional<uint64_t> larger_than = {};
  std::optional<uint64_t> smaller_than = {};
  bool needs_second_tag = false;  // which no object has
  bool disabled = false;
};
using Lifecycle = std::vector<Rule>;

// The facts that hold for all buckets of a run.
struct AccountFacts {
  std::vector<Policy> user_policies = std::vector<Policy>(kCallers);  // indexed by Requester
  bool trash = false;
  Duration day = std::chrono::hours(24);  // the length of a day in lifecycle rules
  Duration clocks_behind{};               // how far a version's timestamp may lag behind true time
};

}  // namespace dogfs::sim::model
