#pragma once
// Derives the key that encrypts a segment of a file, from the cluster's key ring or from a
// customer-provided key (README.md). Pure functions; the caller supplies the random bytes.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/crypto/key.h"
#include "core/namespace/api/encryption/ring_messages.h"

namespace dogfs::encryption {

inline constexpr size_t kSaltBytes = 16;

struct DataKey {
  metadata::KeyReference reference;
  crypto::Key key{};
};

// Makes a secret from which `user` (empty: anonymous) derives the keys of new files.
metadata::KeyGrant make_grant(uint32_t id, const crypto::Key& ring_key, std::string_view user,
                              const crypto::Key& random);
// Whether the referenced data key derives from a secret issued to `user` under `ring_key`.
bool was_granted(const crypto::Key& ring_key, const metadata::KeyReference& reference,
                 std::string_view user);
// Derives a new data key for a writer. `salt` must be kSaltBytes fresh random bytes.
DataKey new_data_key(const metadata::KeyGrant& grant, std::string_view salt);
// Derives the writer's data key again, from the ring key and the stored reference.
crypto::Key data_key_of(const crypto::Key& ring_key, const metadata::KeyReference& reference);

// Derives data keys, caching each writer's intermediate secret (KeyGrant) to halve the cost.
class GrantSecrets {
 public:
  crypto::Key data_key_of(const crypto::Key& ring_key, const metadata::KeyReference& reference);

 private:
  std::map<std::string, crypto::Key> secrets_;  // keyed by ring key and KeyGrant::id
};

metadata::KeyReference customer_reference(std::string_view customer_key, std::string_view salt);
// kInvalid: the customer key is missing or is not 32 bytes long. kDenied: the key is wrong.
Result<crypto::Key> customer_data_key(std::string_view customer_key,
                                      const metadata::KeyReference& reference);
// Fails like customer_data_key(), and with kInvalid if the file needs no customer key.
Result<void> check_customer_key(const std::optional<metadata::FileEncryption>& encryption,
                                std::string_view customer_key);

}  // namespace dogfs::encryption
