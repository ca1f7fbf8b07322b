#pragma once
// The actions that access policies may name, and the grant of an ACL that allows each. They are
// those of Amazon S3, including actions of operations that the gateway refuses, and admin:* for the
// console. Plain functions.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/s3/acl.h"

namespace dogfs::s3 {

// The kind of resource that an action applies to.
enum class ActionTarget : uint8_t { kObject, kBucket, kService, kCluster };

struct PolicyAction {
  std::string name;  // such as "s3:GetObject"
  std::string lower_name;
  ActionTarget target = ActionTarget::kObject;
};

std::span<const PolicyAction> policy_actions();
// Looks up an action, ignoring case. Returns null if there is no such action.
const PolicyAction* find_action(std::string_view name);

// Whether this is a known service of AWS or MinIO other than S3, such as "kms" or "admin".
bool is_other_service(std::string_view service);
// Whether this action or pattern belongs to another S3 implementation. The gateway never checks it,
// though it may offer the same feature under another action. So an Allow is harmless, but a Deny
// would have no effect.
bool is_foreign_action(std::string_view name, bool in_bucket_policy);

// The action that counts when a request names a version: "s3:GetObjectVersion" for "s3:GetObject".
// `action` itself if S3 has none.
std::string_view action_on_version(std::string_view action);

// Who, besides the owner, may perform an action that no policy mentions.
struct AclRule {
  bool of_object = false;                     // the object's ACL and owner count; else the bucket's
  std::optional<Permission> permission = {};  // absent: no grant allows the action
};
AclRule acl_rule(std::string_view action);

}  // namespace dogfs::s3
