#pragma once
// How the secrets of users lie in the cluster: wrapped with AES-256-GCM, so that logs, snapshots
// and exports of the metadata give nobody's away. A gateway has to know a secret itself, because a
// signature is checked by making it once more; so a digest would not do. The wrapping key comes
// from the secret of the root key, which every gateway has and the cluster does not.

#include <optional>
#include <string>
#include <string_view>

namespace dogfs {
class Env;
}

namespace dogfs::nodes {

struct AccessKey {
  std::string id;
  std::string secret;
};

// `owner` is bound to it: a wrapped secret that is moved to another key or user opens no more.
std::string wrap_secret(std::string_view root_secret, std::string_view owner,
                        std::string_view secret);
// Nothing: it was wrapped with another root key, or changed.
std::optional<std::string> unwrap_secret(std::string_view root_secret, std::string_view owner,
                                         std::string_view wrapped);

// New halves of an access key, of the same form as those of AWS.
std::string make_key_id(Env& env, std::string_view prefix = "");
std::string make_secret(Env& env);

}  // namespace dogfs::nodes
