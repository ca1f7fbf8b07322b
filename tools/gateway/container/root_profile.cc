#include "tools/gateway/container/root_profile.h"

#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/local_cluster/root_key.h"

namespace dogfs::tool {

Result<Profile> root_profile(const std::string& root_key, std::vector<Address> servers) {
  if (root_key.empty()) return fail(Code::kInvalid, "give --root-key");
  if (!file_exists(root_key))
    return fail(Code::kNotFound,
                "there is no {}; put a copy of the cluster's root key or recovery file there",
                root_key);
  TRY(root, read_root_key(root_key));
  if (const auto sound = trust::check_secret(root.key.secret); !sound)
    return fail(sound.error().in(root_key));
  return Profile{.credentials = {.access_key = root.key.id, .secret = root.key.secret},
                 .cluster = root.cluster,
                 .servers = std::move(servers),
                 .file = root_key};
}

}  // namespace dogfs::tool
