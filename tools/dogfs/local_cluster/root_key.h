#pragma once
// The root key: the access key that a gateway knows from the beginning. It is stored in a file that
// only its owner may read; gateways of one cluster share it by copies of that file.

#include <filesystem>

#include "core/base/error.h"
#include "core/base/ids.h"

namespace dogfs::tool {

// The default name of the root key's file, in the working directory.
inline constexpr std::string_view kRootKeyName = "dogfs-root-key.json";

struct RootKey {
  struct KeyPair {
    std::string id;
    std::string secret;
    bool operator==(const KeyPair&) const = default;
  };
  KeyPair key;
  bool made = false;  // the key was generated just now
  // The key was made for a secure cluster, so a gateway with it never connects without TLS.
  bool secure = false;
  ClusterId cluster{};  // the cluster that the key was made for; 0: unknown

  // Fails with kDenied, naming `file`, if the key was made for another cluster.
  Result<void> check_made_for(ClusterId meant, const std::string& file) const;
  std::string text() const;
  // Writes the file durably. Never replaces an existing file, but fails with kExists.
  Result<void> write(const std::filesystem::path& file) const;
};

RootKey::KeyPair new_root_key();
// Reads the root key from its own file, from a recovery file, or from a directory with the files
// access-key and secret-key, as Kubernetes mounts a Secret. Makes the key of an open cluster if the
// file is missing. kDenied, kIo; kInvalid, naming the file: it holds no key, or is damaged.
Result<RootKey> read_root_key(const std::filesystem::path& file);

}  // namespace dogfs::tool
