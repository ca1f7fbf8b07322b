#include "core/encryption/data_keys.h"

#include "core/crypto/mac.h"

namespace dogfs::encryption {
namespace {

// A data key's seed is an id and a salt. A KeyGrant's id is a nonce and a proof of its user.
constexpr size_t kSeedIdBytes = metadata::kKeySeedBytes - kSaltBytes;
constexpr size_t kGrantNonceBytes = 12;

std::string grant_id(const crypto::Key& ring_key, std::string_view nonce, std::string_view user) {
  std::string id(nonce);
  const crypto::Key proof =
      crypto::derive(crypto::view(ring_key), "dogfs grant user", id + std::string(user));
  return id.append(crypto::view(proof).substr(0, kSeedIdBytes - kGrantNonceBytes));
}

crypto::Key grant_secret(const crypto::Key& ring_key, std::string_view id) {
  return crypto::derive(crypto::view(ring_key), "dogfs grant secret", id);
}

crypto::Key key_for_seed(std::string_view secret, std::string_view seed) {
  return crypto::derive(secret, "dogfs data key", seed);
}

}  // namespace

metadata::KeyGrant make_grant(uint32_t id, const crypto::Key& ring_key, std::string_view user,
                              const crypto::Key& random) {
  metadata::KeyGrant grant{.ring_key = id};
  grant.id = grant_id(ring_key, crypto::view(random).substr(0, kGrantNonceBytes), user);
  const crypto::Key secret = grant_secret(ring_key, grant.id);
  grant.secret = crypto::view(secret);
  return grant;
}

bool was_granted(const crypto::Key& ring_key, const metadata::KeyReference& reference,
                 std::string_view user) {
  const std::string_view id = std::string_view(reference.seed).substr(0, kSeedIdBytes);
  return crypto::same(id, grant_id(ring_key, id.substr(0, kGrantNonceBytes), user));
}

DataKey new_data_key(const metadata::KeyGrant& grant, std::string_view salt) {
  const metadata::KeyReference reference{grant.ring_key, grant.id + std::string(salt)};
  return {reference, key_for_seed(grant.secret, reference.seed)};
}

crypto::Key data_key_of(const crypto::Key& ring_key, const metadata::KeyReference& reference) {
  const std::string_view seed = reference.seed;
  const crypto::Key secret = grant_secret(ring_key, seed.substr(0, kSeedIdBytes));
  return key_for_seed(crypto::view(secret), seed);
}

crypto::Key GrantSecrets::data_key_of(const crypto::Key& ring_key,
                                      const metadata::KeyReference& reference) {
  constexpr size_t kKeptMax = 1024;
  const std::string_view id = std::string_view(reference.seed).substr(0, kSeedIdBytes);
  if (secrets_.size() >= kKeptMax) secrets_.clear();
  const auto [secret, is_new] =
      secrets_.try_emplace(std::string(crypto::view(ring_key)).append(id));
  if (is_new) secret->second = grant_secret(ring_key, id);
  return key_for_seed(crypto::view(secret->second), reference.seed);
}

metadata::KeyReference customer_reference(std::string_view customer_key, std::string_view salt) {
  const crypto::Key proof = crypto::derive(customer_key, "dogfs customer key", salt);
  return {.seed = std::string(crypto::view(proof).substr(0, kSeedIdBytes)).append(salt)};
}

Result<crypto::Key> customer_data_key(std::string_view customer_key,
                                      const metadata::KeyReference& reference) {
  if (customer_key.empty())
    return fail(Code::kInvalid,
                "the file is encrypted with a customer's key, which the cluster does not have; "
                "read it through S3, with that key");
  if (customer_key.size() != crypto::kKeyBytes)
    return fail(Code::kInvalid, "a customer's key has {} bytes, not {}", crypto::kKeyBytes,
                customer_key.size());
  const std::string_view seed = reference.seed;
  if (seed.size() != metadata::kKeySeedBytes ||
      !crypto::same(seed, customer_reference(customer_key, seed.substr(kSeedIdBytes)).seed))
    return fail(Code::kDenied, "the file is encrypted with another key than the one given");
  return key_for_seed(customer_key, seed);
}

Result<void> check_customer_key(const std::optional<metadata::FileEncryption>& encryption,
                                std::string_view customer_key) {
  if (encryption && encryption->key.by_customer()) {
    TRY_VOID(customer_data_key(customer_key, encryption->key));
  } else if (!customer_key.empty()) {
    return fail(Code::kInvalid, "the file has no customer's key; read it without a key");
  }
  return {};
}

}  // namespace dogfs::encryption
