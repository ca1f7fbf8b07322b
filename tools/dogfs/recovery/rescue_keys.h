#pragma once
// RescueKeys: decrypts the files that a rescue has brought back, by the header before their frames.
// A frame that is not authentic becomes a gap of zeros. A value; blocks on local files.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/crypto/key.h"
#include "core/namespace/api/encryption/segment.h"
#include "tools/dogfs/master_key/master_key_location.h"

namespace dogfs::tool {

struct DecryptedFile {
  std::filesystem::path path;
  uint64_t bytes = 0;
  uint64_t authentic_frames = 0;
  bool whole = true;
};

class RescueKeys {
 public:
  // Loads the key ring; without it and a master key, nothing is decrypted. Fails with kInvalid, or
  // with kNotFound if the ring needs another master key.
  static Result<RescueKeys> open(const std::string& ring_file, const MasterKeyLocation& master);

  // Decrypts a file in place. Returns nothing if it is not encrypted, or cannot be decrypted.
  Result<std::optional<DecryptedFile>> decrypt_file(const std::filesystem::path& path);
  // Decrypts each small file that is packed into this block, and writes it to `directory`.
  Result<std::vector<DecryptedFile>> decrypt_packed(const std::filesystem::path& block,
                                                    const std::filesystem::path& directory);
  // Returns nothing if the ring lacks that key, or if it is a customer's key.
  std::optional<crypto::Key> data_key(const metadata::KeyReference& key) const;
  // The number of encrypted files whose key was not available.
  size_t still_encrypted() const { return still_encrypted_; }

 private:
  Result<std::optional<DecryptedFile>> decrypt_at(const std::filesystem::path& from,
                                                  uint64_t offset,
                                                  const std::filesystem::path& into, bool packed);

  std::map<uint32_t, crypto::Key> ring_;
  size_t still_encrypted_ = 0;
};

}  // namespace dogfs::tool
