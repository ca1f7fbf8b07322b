#pragma once
// The root key: the access key that a gateway knows from the beginning. It lies in a file that only
// its owner may read; gateways of one cluster share it by copies of that file.

#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

// In the working directory, unless a command is told another file.
inline constexpr std::string_view kRootKeyName = "dogfs-root-key.json";

struct RootKey {
  struct Pair {
    std::string id;
    std::string secret;
  };
  Pair key;
  bool made = false;  // just now
  // It was made for a secure cluster, so a gateway with it never speaks without TLS.
  bool secure = false;
};

RootKey::Pair new_root_key();
// Makes it if the file is missing, marked as `secure` says. kDenied, kIo; kInvalid, naming the
// file: it holds no key.
Result<RootKey> read_root_key(const std::filesystem::path& file, bool secure = false);

}  // namespace dogfs::tool
