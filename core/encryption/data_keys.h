#pragma once
// How the data key of a segment follows from a key of the ring or from a customer's key (drawn in
// README.md). Pure functions; the caller brings the random bytes.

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

// `user`: who may put files with it; empty for callers that name nobody.
metadata::KeyGrant make_grant(uint32_t id, const crypto::Key& ring_key, std::string_view user,
                              const crypto::Key& random);
// Whether the reference comes from a grant of this key to this user.
bool was_granted(const crypto::Key& ring_key, const metadata::KeyReference& reference,
                 std::string_view user);
// For a writer. `salt`: kSaltBytes fresh random bytes.
DataKey new_data_key(const metadata::KeyGrant& grant, std::string_view salt);
// For the holder of the ring: the same key again.
crypto::Key data_key_of(const crypto::Key& ring_key, const metadata::KeyReference& reference);

// data_key_of() in half the time: the files of one writer share a grant, whose secret is kept.
class GrantSecrets {
 public:
  crypto::Key data_key_of(const crypto::Key& ring_key, const metadata::KeyReference& reference);

 private:
  std::map<std::string, crypto::Key> secrets_;  // by the key of the ring and the id of the grant
};

metadata::KeyReference customer_reference(std::string_view customer_key, std::string_view salt);
// kInvalid: the key is missing, or has another length than 32 bytes; kDenied: it is another key.
Result<crypto::Key> customer_data_key(std::string_view customer_key,
                                      const metadata::KeyReference& reference);
// The same errors, and kInvalid for a key that the file does not need.
Result<void> check_customer_key(const std::optional<metadata::FileEncryption>& encryption,
                                std::string_view customer_key);

}  // namespace dogfs::encryption
