#include "nodes/gateway/rest/routes.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

constexpr std::string_view kConditions = "if-match if-none-match";

// clang-format off
constexpr auto kRoutes = std::to_array<Route>({
    {"GET", "openapi.json", describe_api, kAnybody},
    {"POST", "session", log_in, kAnybody},
    {"GET", "session", show_session},
    {"DELETE", "session", log_out},
    {"GET", "sso", show_sso, kAnybody},
    {"POST", "sso/login", begin_sso_login, kAnybody},
    {"POST", "sso/session", finish_sso_login, kAnybody},

    {"GET", "files/*", read_file, "s3:GetObject s3:GetObjectTagging s3:ListBucket"},
    {"PUT", "files/*", store_file, "s3:PutObject", {"", "", kConditions}},
    {"DELETE", "files/*", remove_path, "s3:DeleteObject s3:DeleteBucket s3:ListBucket",
     {"recursive=true recursive=false forever=true forever=false", "", kConditions}},
    {"POST", "append/*", append_record, "s3:PutObject"},
    {"GET", "stat", stat_path,
     "s3:ListAllMyBuckets s3:ListBucket s3:GetObject s3:GetObjectRetention "
     "s3:GetObjectLegalHold s3:GetBucketVersioning s3:GetObjectTagging s3:GetObjectAcl"},
    {"GET", "list", list_directory, "s3:ListAllMyBuckets s3:ListBucket"},
    {"POST", "directories", make_directory, "s3:CreateBucket s3:PutObject s3:ListBucket",
     {"", "path:string parents:boolean"}},
    {"POST", "move", move_path,
     "s3:GetObject s3:GetObjectTagging s3:DeleteObject s3:PutObject s3:PutObjectTagging "
     "s3:ListBucket",
     {"", "from:string to:string replace:boolean"}},
    {"POST", "copy", copy_file,
     "s3:GetObject s3:GetObjectTagging s3:PutObject s3:PutObjectTagging s3:ListBucket",
     {"", "from:string to:string replace:boolean"}},
    {"POST", "share", share_file, "s3:GetObject s3:ListBucket", {"", "path:string seconds:number"}},
    {"GET", "shards", find_file_shards, "s3:GetObject s3:ListBucket"},
    {"GET", "archive", download_archive, "s3:ListBucket s3:GetObject"},
    {"GET", "rights", show_rights,
     "s3:ListAllMyBuckets s3:ListBucket s3:ListBucketVersions s3:GetObject s3:PutObject "
     "s3:DeleteObject s3:GetBucketPolicy s3:PutBucketPolicy "
     "s3:GetBucketPublicAccessBlock s3:PutBucketPublicAccessBlock s3:GetLifecycleConfiguration "
     "s3:PutLifecycleConfiguration s3:GetBucketTagging s3:PutBucketTagging "
     "s3:GetBucketVersioning s3:PutBucketVersioning s3:CreateBucket"},
    {"PUT", "quota", set_quota, "admin:SetQuota", {"", "path:string bytes:number entries:number"}},

    {"GET", "trash", list_trash, "s3:ListBucket"},
    {"DELETE", "trash", purge_trash, "s3:ListBucket s3:DeleteObject", {"path all=true"}},
    {"POST", "trash/restore", restore_path,
     "s3:ListBucket s3:GetObject s3:PutObject s3:PutObjectTagging s3:PutObjectAcl",
     {"", "path:string to:string since:number"}},

    {"GET", "versions", list_versions, "s3:ListBucketVersions"},
    {"DELETE", "versions", remove_version, "s3:DeleteObject s3:BypassGovernanceRetention",
     {"path version bypass=true bypass=false"}},
    {"POST", "versions/restore", restore_version,
     "s3:GetObject s3:GetObjectTagging s3:PutObject s3:PutObjectTagging",
     {"", "path:string version:string"}},
    {"GET", "deleted", list_deleted, "s3:ListBucketVersions"},

    {"POST", "uploads", begin_upload, "s3:PutObject", {"path type"}},
    {"GET", "uploads", show_upload, "s3:ListMultipartUploadParts"},
    {"PUT", "uploads", store_upload_part, "s3:PutObject", {"path upload part"}},
    {"POST", "uploads/complete", complete_upload, "s3:PutObject",
     {"path upload", "etags:array replace:boolean"}},
    {"DELETE", "uploads", abort_upload, "s3:AbortMultipartUpload", {"path upload"}},

    {"PUT", "versioning", set_versioning, "s3:PutBucketVersioning",
     {"", "path:string enabled:boolean"}},
    {"GET", "bucket/policy", show_bucket_policy, "s3:GetBucketPolicy"},
    {"PUT", "bucket/policy", set_bucket_policy, "s3:PutBucketPolicy",
     {"", "path:string text:string"}},
    {"DELETE", "bucket/policy", remove_bucket_policy, "s3:DeleteBucketPolicy", {"path"}},
    {"GET", "bucket/public-access", show_public_access, "s3:GetBucketPublicAccessBlock"},
    {"PUT", "bucket/public-access", set_public_access, "s3:PutBucketPublicAccessBlock",
     {"", "path:string block_public_acls:boolean ignore_public_acls:boolean "
          "block_public_policy:boolean restrict_public_buckets:boolean"}},
    {"GET", "bucket/lifecycle", show_lifecycle, "s3:GetLifecycleConfiguration"},
    {"PUT", "bucket/lifecycle", set_lifecycle, "s3:PutLifecycleConfiguration",
     {"", "path:string text:string"}},
    {"DELETE", "bucket/lifecycle", remove_lifecycle, "s3:PutLifecycleConfiguration", {"path"}},
    {"GET", "bucket/tags", show_bucket_tags, "s3:GetBucketTagging"},
    {"PUT", "bucket/tags", set_bucket_tags, "s3:PutBucketTagging", {"", "path:string tags:object"}},

    {"GET", "status", cluster_status},
    {"GET", "servers", list_servers, "admin:ServerInfo"},
    {"GET", "removal", plan_removal, "admin:DrainServer"},
    {"DELETE", "servers/*", remove_server, "admin:DrainServer",
     {"lost=true lost=false accept_loss=true accept_loss=false"}},
    {"GET", "group", show_group, "admin:ServerInfo"},
    {"GET", "quorum", show_quorum, "admin:ServerInfo"},
    {"GET", "traffic", show_traffic, "admin:ServerInfo"},
    {"GET", "drain", show_drains, "admin:ServerInfo"},
    {"POST", "drain", drain_servers, "admin:DrainServer", {"", "servers:array plan:boolean"}},
    {"POST", "drain/cancel", keep_servers, "admin:DrainServer", {"", "servers:array"}},

    {"GET", "snapshots", list_snapshots, "admin:ManageSnapshots"},
    {"POST", "snapshots", create_snapshot, "admin:ManageSnapshots",
     {"", "path:string name:string"}},
    {"DELETE", "snapshots", delete_snapshot, "admin:ManageSnapshots", {"path name force"}},
    {"POST", "snapshots/keep", keep_snapshot, "admin:ManageSnapshots",
     {"", "path:string name:string keep_until:string"}},
    {"GET", "snapshots/files", list_snapshot_files, "admin:ManageSnapshots"},
    {"POST", "snapshots/restore", restore_snapshot_file, "admin:ManageSnapshots",
     {"", "path:string name:string of:string to:string replace:boolean"}},

    {"GET", "conversions", list_conversions, "admin:SetStoragePolicy"},
    {"POST", "conversions/cancel", cancel_conversion, "admin:SetStoragePolicy",
     {"", "path:string"}},

    {"GET", "mounts", list_mounts, "admin:ManageMounts"},
    {"POST", "mounts/evict", evict_mount, "admin:ManageMounts", {"", "mount:string"}},

    {"GET", "metadata-groups", list_metadata_groups, "admin:ServerInfo"},
    {"POST", "metadata-groups/split", split_metadata_group, "admin:ManageMetadataGroups",
     {"", "group:number at:number plan:boolean"}},
    {"POST", "metadata-groups/move", move_metadata_group, "admin:ManageMetadataGroups",
     {"", "group:number servers:array plan:boolean"}},
    {"PUT", "metadata-groups/auto", automate_metadata_groups, "admin:ManageMetadataGroups",
     {"", "enabled:boolean plan:boolean"}},

    {"GET", "security", show_security, "admin:ServerInfo"},
    {"PUT", "security/mode", set_security_mode, "admin:ManageSecurity",
     {"", "mode:string plan:boolean force:boolean"}},
    {"POST", "tokens", create_join_token, "admin:ManageSecurity",
     {"", "role:string seconds:number"}},
    {"POST", "tokens/revoke", revoke_join_token, "admin:ManageSecurity",
     {"", "token:string"}},
    {"POST", "certificates/renew", renew_certificates, "admin:ManageSecurity",
     {"", "server:string plan:boolean force:boolean"}},
    {"POST", "certificates/revoke", revoke_certificate, "admin:ManageSecurity",
     {"", "server:string plan:boolean force:boolean"}},

    {"GET", "encryption/keys", list_ring_keys, "admin:ServerInfo"},
    {"POST", "encryption/keys", create_ring_key, "admin:ManageEncryptionKeys",
     {"", "name:string"}},
    {"POST", "encryption/rotate", rotate_ring_key, "admin:ManageEncryptionKeys",
     {"", "name:string"}},
    {"POST", "encryption/rotate-master", rewrap_key_ring, "admin:ManageEncryptionKeys",
     {"", "force:boolean"}},
    {"POST", "encryption/export", export_key_ring, "admin:ManageEncryptionKeys"},
    {"PUT", "storage-policy", set_storage_policy, "admin:SetStoragePolicy",
     {"", "path:string policy:string encryption_key:string inherit:boolean"}},

    {"GET", "users", list_users, "admin:ListUsers"},
    {"POST", "users", add_user, "admin:CreateUser",
     {"", "name:string policies:array seconds:number"}},
    {"PUT", "users/*", change_user, "admin:CreateUser",
     {"", "policies:array groups:array disabled:boolean"}},
    {"DELETE", "users/*", remove_user, "admin:DeleteUser"},
    {"GET", "keys", list_access_keys, "admin:ListUsers"},
    {"POST", "keys", add_key, "admin:CreateUser", {"", "user:string seconds:number"}},
    {"PUT", "keys/*", set_key_expiry, "admin:CreateUser", {"", "seconds:number never:boolean"}},
    {"DELETE", "keys/*", remove_key, "admin:DeleteUser"},
    {"GET", "user-groups", list_user_groups, "admin:ListUsers"},
    {"POST", "user-groups", add_user_group, "admin:CreateUser", {"", "name:string"}},
    {"PUT", "user-groups/*", change_user_group, "admin:CreateUser", {"", "policies:array"}},
    {"DELETE", "user-groups/*", remove_user_group, "admin:DeleteUser"},
    {"GET", "policies", list_policies, "admin:ListUsers"},
    {"PUT", "policies/*", store_policy, "admin:CreatePolicy", {"", "text:string replace:boolean"}},
    {"DELETE", "policies/*", remove_policy, "admin:DeletePolicy"},
    {"GET", "policy-check", check_user_access, "admin:ServerInfo admin:ListUsers"},
    {"GET", "audit", list_audit_records, "admin:ServerInfo admin:ListUsers"},
});
// clang-format on

bool route_matches(const Route& route, std::string_view path) {
  if (!route.path.ends_with("/*")) return path == route.path;
  return path.starts_with(route.path.substr(0, route.path.size() - 1));
}

}  // namespace

const Route* find_route(std::string_view method, std::string_view path) {
  if (method == "HEAD") method = "GET";
  const auto* const found = std::ranges::find_if(kRoutes, [&](const Route& route) {
    return route.method == method && route_matches(route, path);
  });
  return found == kRoutes.end() ? nullptr : found;
}

std::string methods_at(std::string_view path) {
  std::string out;
  for (const Route& route : kRoutes) {
    if (!route_matches(route, path)) continue;
    if (!out.empty()) out += ", ";
    out += route.method == "GET" ? "GET, HEAD" : route.method;
  }
  return out;
}

std::vector<std::string_view> action_names(std::string_view actions) {
  std::vector<std::string_view> out;
  for (const auto name : std::views::split(actions, ' ')) out.emplace_back(name);
  return out;
}

std::vector<std::string_view> all_admin_actions() {
  std::vector<std::string_view> out;
  for (const Route& route : kRoutes)
    for (const std::string_view action : action_names(route.actions))
      if (action.starts_with("admin:") && std::ranges::count(out, action) == 0)
        out.push_back(action);
  return out;
}

}  // namespace dogfs::nodes::rest
