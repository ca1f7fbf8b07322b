#pragma once
// Helpers for local files that hold key rings, exports or rescued data. Such files are readable
// only by their owner, and never overwrite a key file. The functions block.

#include <filesystem>
#include <vector>

#include <sys/stat.h>

#include "core/base/error.h"
#include "core/namespace/api/encryption/ring_messages.h"

namespace dogfs::tool {

inline constexpr const char* kStandardOutputPath = "/dev/stdout";

// While it lives, the process creates files and directories for their owner alone.
class PrivateFiles {
 public:
  PrivateFiles() : before_(::umask(S_IRWXG | S_IRWXO)) {}
  ~PrivateFiles() { ::umask(before_); }
  PrivateFiles(const PrivateFiles&) = delete;
  PrivateFiles& operator=(const PrivateFiles&) = delete;

 private:
  const mode_t before_;
};

// Takes all rights on a regular file from group and others, or warns. Other paths stay as they are.
void restrict_to_owner(const std::filesystem::path& path);

// Guards against overwriting: kExists if the file holds a master key, key ring, secret key or
// private key.
Result<void> check_holds_no_key(const std::filesystem::path& path);

// Writes the key ring. Fails with kExists if the file holds anything but an older copy of it.
Result<void> save_key_ring(const std::filesystem::path& path,
                           const std::vector<metadata::RingKey>& ring);

}  // namespace dogfs::tool
