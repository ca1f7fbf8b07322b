#include "tools/dogfs/local_cluster/local_secrets.h"

#include "tools/dogfs/cli/text_file.h"
#include "tools/dogfs/local_cluster/local_gateway.h"
#include "tools/dogfs/local_cluster/recovery_file.h"

namespace dogfs::tool {

std::filesystem::path root_key_file(const LocalCluster& cluster) {
  const auto own = cluster.directory() / "root-key.json";
  return file_exists(own) ? own : cluster.directory() / kGatewayName / "root-key.json";
}

std::filesystem::path recovery_file(const LocalCluster& cluster) {
  return cluster.directory() / "recovery.json";
}

std::filesystem::path admin_profile_file(const LocalCluster& cluster) {
  return cluster.directory() / kAdminProfileName;
}

std::filesystem::path token_file(const LocalCluster& cluster, const LocalNode& node) {
  return cluster.directory() / node.name / "token";
}

Result<void> make_secrets(const LocalCluster& cluster) {
  if (!cluster.created_secure() || file_exists(cluster.directory() / "founded")) return {};
  if (!file_exists(recovery_file(cluster))) {
    TRY(root, read_root_key(cluster.directory() / "root-key.json", true));
    TRY(made, RecoveryFile::make(cluster.cluster(), root.key));
    TRY_VOID(made.write(recovery_file(cluster)));
  }
  TRY(recovery, RecoveryFile::read(recovery_file(cluster)));
  return write_secret_file(admin_profile_file(cluster),
                           recovery.profile(cluster.metadata_addresses()).text(),
                           Existing::kReplace);
}

Result<std::optional<Profile>> admin_profile(const LocalCluster& cluster) {
  if (!file_exists(admin_profile_file(cluster)))
    return cluster.created_secure() ? find_profile(cluster.cluster(), {}, cluster.directory())
                                    : std::nullopt;
  TRY(profile, Profile::read(admin_profile_file(cluster)));
  return profile;
}

}  // namespace dogfs::tool
