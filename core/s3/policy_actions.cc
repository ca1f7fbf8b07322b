#include "core/s3/policy_actions.h"

#include <algorithm>
#include <array>

namespace dogfs::s3 {
namespace {

enum class Target : uint8_t { kService, kBucket, kKey };

// The first row that fits. An action of "+Name" is PutName for PUT and DELETE, and GetName for GET.
struct ActionRow {
  Target target;
  std::string_view method;  // empty: any
  std::string_view parameter;
  std::string_view action;
};
constexpr std::array kActions = {
    ActionRow{Target::kService, "GET", "", "ListAllMyBuckets"},

    ActionRow{Target::kBucket, "", "accelerate", "+AccelerateConfiguration"},
    ActionRow{Target::kBucket, "", "acl", "+BucketAcl"},
    ActionRow{Target::kBucket, "", "cors", "+BucketCORS"},
    ActionRow{Target::kBucket, "POST", "delete", "DeleteObject"},
    ActionRow{Target::kBucket, "", "encryption", "+EncryptionConfiguration"},
    ActionRow{Target::kBucket, "", "lifecycle", "+LifecycleConfiguration"},
    ActionRow{Target::kBucket, "", "location", "GetBucketLocation"},
    ActionRow{Target::kBucket, "", "logging", "+BucketLogging"},
    ActionRow{Target::kBucket, "", "notification", "+BucketNotification"},
    ActionRow{Target::kBucket, "", "object-lock", "+BucketObjectLockConfiguration"},
    ActionRow{Target::kBucket, "", "ownershipControls", "+BucketOwnershipControls"},
    ActionRow{Target::kBucket, "DELETE", "policy", "DeleteBucketPolicy"},
    ActionRow{Target::kBucket, "", "policy", "+BucketPolicy"},
    ActionRow{Target::kBucket, "", "policyStatus", "GetBucketPolicyStatus"},
    ActionRow{Target::kBucket, "", "publicAccessBlock", "+BucketPublicAccessBlock"},
    ActionRow{Target::kBucket, "", "replication", "+ReplicationConfiguration"},
    ActionRow{Target::kBucket, "", "requestPayment", "+BucketRequestPayment"},
    ActionRow{Target::kBucket, "", "tagging", "+BucketTagging"},
    ActionRow{Target::kBucket, "GET", "uploads", "ListBucketMultipartUploads"},
    ActionRow{Target::kBucket, "", "versioning", "+BucketVersioning"},
    ActionRow{Target::kBucket, "GET", "versions", "ListBucketVersions"},
    ActionRow{Target::kBucket, "", "website", "+BucketWebsite"},
    ActionRow{Target::kBucket, "GET", "", "ListBucket"},
    ActionRow{Target::kBucket, "HEAD", "", "ListBucket"},
    ActionRow{Target::kBucket, "PUT", "", "CreateBucket"},
    ActionRow{Target::kBucket, "POST", "", "PutObject"},
    ActionRow{Target::kBucket, "DELETE", "", "DeleteBucket"},

    ActionRow{Target::kKey, "", "acl", "+ObjectAcl"},
    ActionRow{Target::kKey, "GET", "attributes", "GetObjectAttributes"},
    ActionRow{Target::kKey, "", "legal-hold", "+ObjectLegalHold"},
    ActionRow{Target::kKey, "POST", "restore", "RestoreObject"},
    ActionRow{Target::kKey, "", "retention", "+ObjectRetention"},
    ActionRow{Target::kKey, "POST", "select", "GetObject"},
    ActionRow{Target::kKey, "DELETE", "tagging", "DeleteObjectTagging"},
    ActionRow{Target::kKey, "", "tagging", "+ObjectTagging"},
    ActionRow{Target::kKey, "GET", "uploadId", "ListMultipartUploadParts"},
    ActionRow{Target::kKey, "DELETE", "uploadId", "AbortMultipartUpload"},
    ActionRow{Target::kKey, "GET", "versionId", "GetObjectVersion"},
    ActionRow{Target::kKey, "HEAD", "versionId", "GetObjectVersion"},
    ActionRow{Target::kKey, "DELETE", "versionId", "DeleteObjectVersion"},
    ActionRow{Target::kKey, "GET", "", "GetObject"},
    ActionRow{Target::kKey, "HEAD", "", "GetObject"},
    ActionRow{Target::kKey, "PUT", "", "PutObject"},
    ActionRow{Target::kKey, "POST", "", "PutObject"},
    ActionRow{Target::kKey, "DELETE", "", "DeleteObject"}};

struct GrantRow {
  std::string_view action;
  GrantNeeded grant;
};
constexpr std::array kGrants = {
    GrantRow{"s3:ListBucket", {false, Permission::kRead}},
    GrantRow{"s3:ListBucketVersions", {false, Permission::kRead}},
    GrantRow{"s3:ListBucketMultipartUploads", {false, Permission::kRead}},
    GrantRow{"s3:PutObject", {false, Permission::kWrite}},
    GrantRow{"s3:DeleteObject", {false, Permission::kWrite}},
    GrantRow{"s3:DeleteObjectVersion", {false, Permission::kWrite}},
    GrantRow{"s3:AbortMultipartUpload", {false, Permission::kWrite}},
    GrantRow{"s3:ListMultipartUploadParts", {false, Permission::kWrite}},
    GrantRow{"s3:GetBucketAcl", {false, Permission::kReadAcp}},
    GrantRow{"s3:PutBucketAcl", {false, Permission::kWriteAcp}},
    GrantRow{"s3:GetObject", {true, Permission::kRead}},
    GrantRow{"s3:GetObjectVersion", {true, Permission::kRead}},
    GrantRow{"s3:GetObjectAttributes", {true, Permission::kRead}},
    GrantRow{"s3:GetObjectAcl", {true, Permission::kReadAcp}},
    GrantRow{"s3:PutObjectAcl", {true, Permission::kWriteAcp}}};

constexpr std::array<std::string_view, 13> kAboutObjects = {
    "s3:GetObject",          "s3:GetObjectVersion",    "s3:GetObjectAttributes",
    "s3:GetObjectAcl",       "s3:PutObjectAcl",        "s3:GetObjectTagging",
    "s3:PutObjectTagging",   "s3:DeleteObjectTagging", "s3:GetObjectRetention",
    "s3:PutObjectRetention", "s3:GetObjectLegalHold",  "s3:PutObjectLegalHold",
    "s3:RestoreObject"};

}  // namespace

std::string action_of(std::string_view method, bool on_bucket, bool on_key,
                      const http::Query& query) {
  const auto has = [&](std::string_view parameter) {
    return http::find(query, parameter).has_value();
  };
  const Target target = on_key ? Target::kKey : on_bucket ? Target::kBucket : Target::kService;
  for (const ActionRow& row : kActions) {
    const bool fits = row.target == target && (row.method.empty() || row.method == method) &&
                      (row.parameter.empty() || has(row.parameter));
    if (!fits) continue;
    if (!row.action.starts_with('+')) return fmt::format("s3:{}", row.action);
    return fmt::format("s3:{}{}", method == "GET" ? "Get" : "Put", row.action.substr(1));
  }
  return "s3:Other";
}

std::optional<GrantNeeded> grant_needed(std::string_view action) {
  const auto* const row = std::ranges::find(kGrants, action, &GrantRow::action);
  if (row == kGrants.end()) return std::nullopt;
  return row->grant;
}

bool is_about_object(std::string_view action) {
  return std::ranges::count(kAboutObjects, action) > 0;
}

bool is_subresource(std::string_view parameter) {
  return !parameter.empty() && std::ranges::count(kActions, parameter, &ActionRow::parameter) > 0;
}

}  // namespace dogfs::s3
