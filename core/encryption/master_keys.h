#pragma once
// MasterKeys: the keys that wrap the key ring, as an operator's file or command gives them. A
// rotation moves the ring to the first key, and needs the former key until then. A value.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/crypto/key.h"
#include "core/namespace/api/encryption/ring_messages.h"

namespace dogfs::encryption {

// Identifies a key in messages without revealing the key. Never returns 0.
uint64_t fingerprint_of(const crypto::Key& key);

class MasterKeys {
 public:
  MasterKeys() = default;
  // One key a line, as 64 hexadecimal digits or as base64; # begins a comment line. kInvalid names
  // the line, and never its content.
  static Result<MasterKeys> parse(std::string_view text);

  bool empty() const { return keys_.empty(); }
  std::vector<uint64_t> fingerprints() const;
  // Copies missing keys from `former`: its first kMasterKeysMax keys, and the key whose fingerprint
  // is `needed`.
  void retain(const MasterKeys& former, uint64_t needed);

  // Encrypts `key` into `row`, and sets the row's fingerprints. The row's id and name must be set.
  // `master` selects the master key, and must be among fingerprints().
  void wrap(metadata::RingKey& row, const crypto::Key& key, uint64_t master,
            const crypto::Key& random) const;
  // kNotFound: the row's master key is not in this set. kCorrupt: the row was altered.
  Result<crypto::Key> unwrap(const metadata::RingKey& row) const;

 private:
  std::vector<crypto::Key> keys_;
};

}  // namespace dogfs::encryption
