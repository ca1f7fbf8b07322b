#pragma once
// Messages about the key ring, the cluster's list of named encryption keys. Plain values. The state
// machine knows keys only in wrapped form. The metadata server adds the parts of an answer that
// need the master key (nodes/metadata/security/keys).

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/namespace/api/encryption/segment.h"

namespace dogfs::metadata {

inline constexpr std::string_view kDefaultKeyName = "default";
inline constexpr size_t kRingKeysMax = 2048;
inline constexpr size_t kMasterKeysMax = 16;  // held by one server at a time
inline constexpr size_t kWrappedKeyBytesMax = 80;
inline constexpr size_t kKeyTroubleBytesMax = 1024;

// One version of a named key. New files use the version with the highest id.
struct RingKey {
  uint32_t id = 0;  // from 1 up, without gaps
  std::string name;
  WallTime created;
  uint64_t fingerprint = 0;  // identifies the unwrapped key
  uint64_t master = 0;       // fingerprint of the master key that wraps it
  std::string wrapped;
  void describe(auto& fields) {
    fields(1, "id", id);
    fields(2, "name", name, kKeyNameBytesMax);
    fields(3, "created", created);
    fields.fixed(4, "fingerprint", fingerprint);
    fields.fixed(5, "master", master);
    fields(6, "wrapped", wrapped, kWrappedKeyBytesMax);
  }
  bool operator==(const RingKey&) const = default;
};

// Replaces the ring. The new ring has every old key, perhaps rewrapped, and may add keys.
// kPrecondition: the ring was changed since it was read.
struct ChangeKeyRing {
  std::vector<RingKey> keys;  // sorted by id
  uint64_t from_master = 0;   // RingKey::master of the ring that is replaced; 0: it is empty
  void describe(auto& fields) {
    fields(1, "keys", keys, kRingKeysMax);
    fields.fixed(2, "from_master", from_master);
  }
  bool operator==(const ChangeKeyRing&) const = default;
};

// Reads the ring, and prepares a ChangeKeyRing that the caller may then send. The query itself
// changes nothing.
struct KeyRingQuery {
  std::string add = {};  // the change adds a new key of this name
  bool rewrap = false;   // the change wraps all keys with the server's first master key
  void describe(auto& fields) {
    fields(1, "add", add, kKeyNameBytesMax);
    fields(2, "rewrap", rewrap);
  }
  bool operator==(const KeyRingQuery&) const = default;
};

struct KeyRingFound {
  std::vector<RingKey> keys;
  std::vector<uint64_t> masters = {};  // fingerprints of the master keys of the answering server
  std::string trouble = {};            // why the answering server could not read its master keys
  ChangeKeyRing change = {};
  void describe(auto& fields) {
    fields(1, "keys", keys, kRingKeysMax);
    fields(2, "masters", masters, kMasterKeysMax);
    fields(3, "trouble", trouble, kKeyTroubleBytesMax);
    fields.if_set(4, "change", change);
  }
  bool operator==(const KeyRingFound&) const = default;
};

// Asks for a secret to encrypt new files under the named key. kNotFound: no such key.
struct KeyGrantQuery {
  std::string name;
  void describe(auto& fields) { fields(1, "name", name, kKeyNameBytesMax); }
  bool operator==(const KeyGrantQuery&) const = default;
};

// A secret from which one writer derives the data keys of its own puts, and no others.
struct KeyGrant {
  uint32_t ring_key = 0;
  std::string id = {};  // prefix of the seed of each data key derived from this grant
  std::string secret = {};
  void describe(auto& fields) {
    fields(1, "ring_key", ring_key);
    fields(2, "id", id, kKeySeedBytes);
    fields(3, "secret", secret, kDataKeyBytes);
  }
  bool operator==(const KeyGrant&) const = default;
};

}  // namespace dogfs::metadata
