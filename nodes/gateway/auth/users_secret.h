#pragma once
// How the cluster stores users' secrets: wrapped with AES-256-GCM, so that logs, snapshots and
// exports of the metadata reveal none. A digest would not do, because a gateway checks a signature
// by computing it again from the secret. The wrapping key is derived from the root key's secret,
// which every gateway has and the cluster does not.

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

// Binds the result to `owner`: a wrapped secret that is moved to another key or user does not open.
std::string wrap_secret(std::string_view root_secret, std::string_view owner,
                        std::string_view secret);
// Returns nothing if the secret was wrapped with another root key, or was tampered with.
std::optional<std::string> unwrap_secret(std::string_view root_secret, std::string_view owner,
                                         std::string_view wrapped);

// The id and the secret of a new access key, in the same form as those of AWS.
std::string make_key_id(Env& env, std::string_view prefix = "");
std::string make_secret(Env& env);

}  // namespace dogfs::nodes
