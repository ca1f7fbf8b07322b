#pragma once
// The root key: the access key that a gateway knows from the beginning. It lies in a file that only
// its owner may read; gateways of one cluster share it by copies of that file.

#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

struct RootKey {
  struct Pair {
    std::string id;
    std::string secret;
  };
  Pair key;
  bool made = false;  // just now
};

// Makes it if the file is missing. kDenied, kIo; kInvalid, naming the file: it holds no key.
Result<RootKey> read_root_key(const std::filesystem::path& file);

}  // namespace dogfs::tool
