#include "core/s3/policy/policy_actions.h"

#include <algorithm>
#include <array>
#include <vector>

#include "core/http/headers.h"

namespace dogfs::s3 {
namespace {

// The S3 actions that apply to objects. A space follows each name.
constexpr std::string_view kObjectActionNames =
    "AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectAnnotation "
    "DeleteObjectTagging DeleteObjectVersion DeleteObjectVersionAnnotation "
    "DeleteObjectVersionTagging GetIncompleteUpload GetObject GetObjectAcl GetObjectAnnotation "
    "GetObjectAttributes GetObjectLegalHold GetObjectRetention GetObjectTagging GetObjectTorrent "
    "GetObjectVersion GetObjectVersionAcl GetObjectVersionAnnotation "
    "GetObjectVersionAnnotationForReplication GetObjectVersionAttributes "
    "GetObjectVersionForReplication GetObjectVersionTagging GetObjectVersionTorrent "
    "InitiateReplication ListMultipartUploadParts ListObjectAnnotations "
    "ListObjectVersionAnnotations ObjectOwnerOverrideToBucketOwner PutObject PutObjectAcl "
    "PutObjectAnnotation PutObjectLegalHold PutObjectRetention PutObjectTagging "
    "PutObjectVersionAcl PutObjectVersionAnnotation PutObjectVersionTagging ReplicateDelete "
    "ReplicateObject ReplicateObjectAnnotation ReplicateTags RestoreObject UpdateObjectEncryption ";
constexpr std::string_view kBucketActionNames =
    "AllowVendedLogDeliveryForResource CreateBucket CreateBucketMetadataTableConfiguration "
    "DeleteBucket DeleteBucketMetadataTableConfiguration DeleteBucketPolicy DeleteBucketWebsite "
    "GetAccelerateConfiguration GetAnalyticsConfiguration GetBucketAbac GetBucketAcl "
    "GetBucketCORS GetBucketDefaultStorageClass GetBucketLocation GetBucketLogging "
    "GetBucketMetadataTableConfiguration GetBucketNotification GetBucketObjectLockConfiguration "
    "GetBucketOwnershipControls GetBucketPolicy GetBucketPolicyStatus GetBucketPublicAccessBlock "
    "GetBucketRequestPayment GetBucketTagging GetBucketVersioning GetBucketWebsite "
    "GetEncryptionConfiguration GetIntelligentTieringConfiguration GetInventoryConfiguration "
    "GetLifecycleConfiguration GetMetricsConfiguration GetReplicationConfiguration ListBucket "
    "ListBucketMultipartUploads ListBucketVersions ListTagsForResource PauseReplication "
    "PutAccelerateConfiguration PutAnalyticsConfiguration PutBucketAbac PutBucketAcl "
    "PutBucketCORS PutBucketDefaultStorageClass PutBucketLogging PutBucketNotification "
    "PutBucketObjectLockConfiguration PutBucketOwnershipControls PutBucketPolicy "
    "PutBucketPublicAccessBlock PutBucketRequestPayment PutBucketTagging PutBucketVersioning "
    "PutBucketWebsite PutEncryptionConfiguration PutIntelligentTieringConfiguration "
    "PutInventoryConfiguration PutLifecycleConfiguration PutMetricsConfiguration "
    "PutReplicationConfiguration TagResource UntagResource "
    "UpdateBucketMetadataAnnotationTableConfiguration "
    "UpdateBucketMetadataInventoryTableConfiguration "
    "UpdateBucketMetadataJournalTableConfiguration ";
constexpr std::string_view kServiceActionNames =
    "AssociateAccessGrantsIdentityCenter CreateAccessGrant CreateAccessGrantsInstance "
    "CreateAccessGrantsLocation CreateAccessPoint CreateAccessPointForObjectLambda CreateJob "
    "CreateMultiRegionAccessPoint CreateStorageLensGroup DeleteAccessGrant "
    "DeleteAccessGrantsInstance DeleteAccessGrantsInstanceResourcePolicy "
    "DeleteAccessGrantsLocation DeleteAccessPoint DeleteAccessPointForObjectLambda "
    "DeleteAccessPointPolicy DeleteAccessPointPolicyForObjectLambda DeleteJobTagging "
    "DeleteMultiRegionAccessPoint DeleteStorageLensConfiguration "
    "DeleteStorageLensConfigurationTagging DeleteStorageLensGroup DescribeJob "
    "DescribeMultiRegionAccessPointOperation DissociateAccessGrantsIdentityCenter GetAccessGrant "
    "GetAccessGrantsInstance GetAccessGrantsInstanceForPrefix "
    "GetAccessGrantsInstanceResourcePolicy GetAccessGrantsLocation GetAccessPoint "
    "GetAccessPointConfigurationForObjectLambda GetAccessPointForObjectLambda "
    "GetAccessPointPolicy GetAccessPointPolicyForObjectLambda GetAccessPointPolicyStatus "
    "GetAccessPointPolicyStatusForObjectLambda GetAccountPublicAccessBlock GetDataAccess "
    "GetJobTagging GetMultiRegionAccessPoint GetMultiRegionAccessPointPolicy "
    "GetMultiRegionAccessPointPolicyStatus GetMultiRegionAccessPointRoutes "
    "GetStorageLensConfiguration GetStorageLensConfigurationTagging GetStorageLensDashboard "
    "GetStorageLensGroup ListAccessGrants ListAccessGrantsInstances ListAccessGrantsLocations "
    "ListAccessPoints ListAccessPointsForObjectLambda ListAllMyBuckets ListCallerAccessGrants "
    "ListJobs ListMultiRegionAccessPoints ListStorageLensConfigurations ListStorageLensGroups "
    "PutAccessGrantsInstanceResourcePolicy PutAccessPointConfigurationForObjectLambda "
    "PutAccessPointPolicy PutAccessPointPolicyForObjectLambda PutAccessPointPublicAccessBlock "
    "PutAccountPublicAccessBlock PutJobTagging PutMultiRegionAccessPointPolicy "
    "PutStorageLensConfiguration PutStorageLensConfigurationTagging "
    "SubmitMultiRegionAccessPointRoutes UpdateAccessGrantsLocation UpdateJobPriority "
    "UpdateJobStatus UpdateStorageLensGroup ";
// Actions of operations that only MinIO has.
constexpr std::string_view kMinioObjectActionNames = "PutObjectFanOut ResetBucketReplicationState ";
constexpr std::string_view kMinioBucketActionNames =
    "ForceDeleteBucket GetBucketQOS ListenBucketNotification ListenNotification PutBucketQOS ";
constexpr std::string_view kClusterActionNames =
    "CreatePolicy CreateUser DeletePolicy DeleteUser DrainServer ListUsers ManageEncryptionKeys "
    "ManageMetadataGroups ManageMounts ManageSecurity ManageSnapshots Prometheus ServerInfo "
    "SetQuota "
    "SetStoragePolicy "
    "SharedMount ";

std::vector<PolicyAction> list_policy_actions() {
  std::vector<PolicyAction> out;
  const auto add = [&](std::string_view service, std::string_view names, ActionTarget target) {
    for (; !names.empty(); names.remove_prefix(names.find(' ') + 1)) {
      const std::string name = fmt::format("{}:{}", service, names.substr(0, names.find(' ')));
      out.push_back({name, http::lower_case(name), target});
    }
  };
  add("s3", kObjectActionNames, ActionTarget::kObject);
  add("s3", kBucketActionNames, ActionTarget::kBucket);
  add("s3", kServiceActionNames, ActionTarget::kService);
  add("s3", kMinioObjectActionNames, ActionTarget::kObject);
  add("s3", kMinioBucketActionNames, ActionTarget::kBucket);
  add("admin", kClusterActionNames, ActionTarget::kCluster);
  return out;
}

struct AclRow {
  std::string_view action;
  std::string_view on_version;  // empty: S3 has no action for versions
  AclRule rule;
};
// All other actions are for the bucket's owner alone. Among them are s3:DeleteObjectVersion and the
// actions on locks, so that neither a WRITE grant nor owning an object undoes their protection.
constexpr auto kAclRows = std::to_array<AclRow>({
    {"s3:GetObject", "s3:GetObjectVersion", {true, Permission::kRead}},
    {"s3:GetObjectAttributes", "s3:GetObjectVersionAttributes", {true, Permission::kRead}},
    {"s3:GetObjectAcl", "s3:GetObjectVersionAcl", {true, Permission::kReadAcp}},
    {"s3:PutObjectAcl", "s3:PutObjectVersionAcl", {true, Permission::kWriteAcp}},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging", {true}},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging", {true}},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging", {true}},
    {"s3:PutObject", "", {false, Permission::kWrite}},
    {"s3:DeleteObject", "", {false, Permission::kWrite}},
    {"s3:ListBucket", "", {false, Permission::kRead}},
    {"s3:ListBucketVersions", "", {false, Permission::kRead}},
    {"s3:ListBucketMultipartUploads", "", {false, Permission::kRead}},
    {"s3:GetBucketAcl", "", {false, Permission::kReadAcp}},
    {"s3:PutBucketAcl", "", {false, Permission::kWriteAcp}},
});

}  // namespace

std::span<const PolicyAction> policy_actions() {
  static const std::vector<PolicyAction> kAll = list_policy_actions();
  return kAll;
}

const PolicyAction* find_action(std::string_view name) {
  const auto all = policy_actions();
  const auto found = std::ranges::find(all, http::lower_case(name), &PolicyAction::lower_name);
  return found == all.end() ? nullptr : &*found;
}

bool is_other_service(std::string_view service) {
  constexpr auto kServices =
      std::to_array<std::string_view>({"admin", "iam", "kms", "memory", "s3-object-lambda",
                                       "s3express", "s3tables", "s3vectors", "sts"});
  return std::ranges::count(kServices, service) > 0;
}

bool is_foreign_action(std::string_view name, bool in_bucket_policy) {
  const std::string lower = http::lower_case(name);
  if (lower == "s3:headbucket" || lower == "s3:deletebucketcors") return true;
  const size_t colon = lower.find(':');
  return !in_bucket_policy && colon != std::string::npos &&
         is_other_service(lower.substr(0, colon));
}

std::string_view action_on_version(std::string_view action) {
  if (action == "s3:DeleteObject") return "s3:DeleteObjectVersion";
  const auto* const row = std::ranges::find(kAclRows, action, &AclRow::action);
  return row == kAclRows.end() || row->on_version.empty() ? action : row->on_version;
}

AclRule acl_rule(std::string_view action) {
  for (const AclRow& row : kAclRows)
    if (row.action == action || (!action.empty() && row.on_version == action)) return row.rule;
  return {};
}

}  // namespace dogfs::s3
