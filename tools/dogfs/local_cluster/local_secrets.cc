#include "tools/dogfs/local_cluster/local_secrets.h"

#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/warning.h"
#include "tools/dogfs/local_cluster/local_gateway.h"

namespace dogfs::tool {
namespace {

// Atomically replaces a file that holds another key, after saving a copy as FILE.N.old.
Result<void> supersede_key_file(const std::filesystem::path& file, const RootKey::KeyPair& key,
                                const std::string& text) {
  if (file_exists(file)) {
    if (const auto before = read_root_key(file); before && before->key == key) return {};
    TRY(old, read_small_file(file));
    const auto copy = [&](int number) { return fmt::format("{}.{}.old", file.string(), number); };
    int number = 1;
    while (file_exists(copy(number))) ++number;
    TRY_VOID(write_secret_file(copy(number), old, Existing::kRefuse));
  }
  return write_secret_file(file, text, Existing::kReplace);
}

}  // namespace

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
    const auto file = cluster.directory() / "root-key.json";
    const RootKey fresh{.key = new_root_key(), .secure = true, .cluster = cluster.cluster()};
    if (!file_exists(file)) TRY_VOID(fresh.write(file));
    TRY(root, read_root_key(file));
    TRY_VOID(root.check_made_for(cluster.cluster(), file.string()));
    TRY(made, RecoveryFile::make(cluster.cluster(), root.key));
    TRY_VOID(made.write(recovery_file(cluster)));
  }
  TRY(recovery, RecoveryFile::read(recovery_file(cluster)));
  TRY_VOID(recovery.root_key().check_made_for(cluster.cluster(), recovery_file(cluster).string()));
  return write_secret_file(admin_profile_file(cluster),
                           recovery.profile(cluster.metadata_addresses()).text(),
                           Existing::kReplace);
}

Result<bool> take_root_key_of_variables(const LocalCluster& cluster) {
  TRY(given, profile_of_variables());
  if (!given || !given->file.empty() || !cluster.created_secure()) return false;
  const RootKey wanted{.key = {given->credentials.access_key, given->credentials.secret},
                       .secure = true,
                       .cluster = cluster.cluster()};
  const auto file = cluster.directory() / "root-key.json";
  if (!file_exists(file) && !file_exists(cluster.directory() / "founded")) {
    if (const auto sound = trust::check_secret(wanted.key.secret); !sound)
      return fail(sound.error().in("DOGFS_SECRET_KEY"));
    if (wanted.key.id.find_first_of("/, \t") != std::string::npos)
      return fail(Code::kInvalid,
                  "DOGFS_ACCESS_KEY holds a slash, a comma or a blank, which no S3 client can sign "
                  "with; use letters, digits, dots and dashes");
    TRY_VOID(wanted.write(file));
  }
  TRY(root, local_root_key(cluster));
  if (root.key != wanted.key)
    warn(
        "DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY count only at the first start, so the cluster "
        "keeps its root key; to change that key, see: dogfs admin root-key replace --help");
  return root.key == wanted.key;
}

Result<RootKey> local_root_key(const LocalCluster& cluster) {
  const auto file = cluster.directory() / "root-key.json";
  if (file_exists(root_key_file(cluster))) return read_root_key(root_key_file(cluster));
  RootKey root{.key = {}, .secure = true, .cluster = cluster.cluster()};
  if (file_exists(admin_profile_file(cluster))) {
    TRY(profile, Profile::read(admin_profile_file(cluster)));
    root.key = {profile.credentials.access_key, profile.credentials.secret};
  } else if (file_exists(recovery_file(cluster))) {
    TRY(recovery, RecoveryFile::read(recovery_file(cluster)));
    root.key = recovery.root;
  } else if (cluster.created_secure()) {
    return fail(Code::kNotFound,
                "there is no {}; put a copy there, or see: dogfs admin root-key replace --help",
                file.string());
  } else {
    return read_root_key(root_key_file(cluster));
  }
  TRY_VOID(root.write(file));
  return root;
}

Result<void> adopt_root_key(const LocalCluster& cluster, const RootKey& root,
                            const std::optional<RecoveryFile>& recovery,
                            const std::optional<Profile>& profile) {
  auto file = root_key_file(cluster);
  if (!file_exists(file) && (recovery || !has_gateway(cluster)))
    file = cluster.directory() / "root-key.json";
  TRY_VOID(supersede_key_file(file, root.key, root.text()));
  if (!recovery || !profile) return {};
  TRY_VOID(supersede_key_file(recovery_file(cluster), root.key, recovery->text()));
  return write_secret_file(admin_profile_file(cluster), profile->text(), Existing::kReplace);
}

Result<std::optional<Profile>> admin_profile(const LocalCluster& cluster) {
  if (!file_exists(admin_profile_file(cluster)))
    return cluster.created_secure() ? find_profile(cluster.cluster(), {}, cluster.directory())
                                    : std::nullopt;
  TRY(profile, Profile::read(admin_profile_file(cluster)));
  return profile;
}

}  // namespace dogfs::tool
