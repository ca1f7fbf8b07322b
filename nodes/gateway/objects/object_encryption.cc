#include "nodes/gateway/objects/object_encryption.h"

#include "core/crypto/aead.h"
#include "core/crypto/mac.h"
#include "core/encryption/data_keys.h"
#include "core/env/env.h"
#include "core/namespace/api/cluster_version.h"

namespace dogfs::nodes {
namespace {

using metadata::LabelKind;
using s3::EncryptionKind;

// Labels of an upload: the name of its ring key, or the seed that verifies a customer's key.
constexpr std::string_view kRingKeyLabel = "s3.ring-key";
constexpr std::string_view kCustomerSeedLabel = "s3.customer-seed";
// The label of an encrypted checksum. Its prefix makes the cluster drop it when the bytes change.
constexpr std::string_view kSealedChecksumLabel = "x-amz-checksum-sealed";
// Replaces the algorithm's name in a stored list of parts whose checksums are encrypted.
constexpr std::string_view kSealedPartsMark = ":sealed:";

crypto::Key checksum_key(const s3::Encryption& encryption) {
  return crypto::derive(encryption.customer_key, "dogfs s3 checksums");
}

std::string sealed_text(Env& env, const s3::Encryption& encryption, std::string_view label,
                        std::string_view text) {
  crypto::Nonce nonce{};
  env.secret_bytes(nonce);
  return crypto::wrap(checksum_key(encryption), nonce, label, text);
}

}  // namespace

s3::Result<s3::Encryption> choose_encryption(const Bucket& bucket, s3::Encryption asked) {
  using s3::ErrorCode;
  s3::Encryption by_default = bucket.encryption.by_default;
  if (by_default.kind == EncryptionKind::kKms && by_default.key_id.empty())
    by_default.key_id = metadata::kDefaultKeyName;
  if (asked.kind == EncryptionKind::kNone) return by_default;
  if (bucket.info.cluster_version < metadata::kSecurityVersion)
    return s3::refuse(ErrorCode::kNotImplemented,
                      "Encryption needs cluster version {}. Run: dogfs admin upgrade",
                      metadata::kSecurityVersion);
  if (asked.kind == EncryptionKind::kCustomer && bucket.encryption.blocks_customer_keys == true)
    return s3::refuse(ErrorCode::kAccessDenied,
                      "The bucket blocks customer keys (SSE-C). PutBucketEncryption with the "
                      "BlockedEncryptionTypes NONE allows them.");
  if (asked.kind != EncryptionKind::kKms || !asked.key_id.empty()) return asked;
  if (by_default.kind == EncryptionKind::kKms) return by_default;
  asked.key_id = metadata::kDefaultKeyName;
  return asked;
}

PutEncryption key_for_put(const s3::Encryption& encryption) {
  return {.key_name = s3::ring_key_name(encryption), .customer_key = encryption.customer_key};
}

bool have_same_key(const s3::Encryption& a, const s3::Encryption& b) {
  return s3::ring_key_name(a) == s3::ring_key_name(b) &&
         crypto::same(a.customer_key, b.customer_key);
}

s3::Encryption encryption_of(const StoredEncryption& stored, const Labels& labels,
                             const s3::Encryption& offered) {
  if (!stored) return {};
  if (stored->key.by_customer())
    return {.kind = EncryptionKind::kCustomer, .customer_key = offered.customer_key};
  const auto spelled = find_label(labels, LabelKind::kXattr, kKmsKeyLabel);
  if (spelled && s3::kms_key_name(*spelled) == stored->key_name)
    return {EncryptionKind::kKms, *spelled};
  return s3::with_ring_key(stored->key_name);
}

void set_kms_label(Labels& labels, const s3::Encryption& encryption) {
  if (encryption.kind == EncryptionKind::kKms)
    set_label(labels, LabelKind::kXattr, kKmsKeyLabel, encryption.key_id);
}

s3::Result<> check_customer_key(const StoredEncryption& stored, const s3::Encryption& offered) {
  const auto checked = encryption::check_customer_key(stored, offered.customer_key);
  if (checked) return {};
  std::string_view why = "The customer key is not the key that the object was stored with.";
  if (offered.customer_key.empty())
    why = "The object was stored with a customer key (SSE-C). Send that key with the request.";
  else if (!stored || !stored->key.by_customer())
    why = "The object was not stored with a customer key (SSE-C). Send the request without one.";
  return s3::refuse(s3::ErrorCode::kInvalidRequest, "{}", why);
}

void set_upload_encryption(Env& env, Labels& labels, const s3::Encryption& encryption) {
  set_kms_label(labels, encryption);
  const PutEncryption key = key_for_put(encryption);
  if (!key.key_name.empty()) set_label(labels, LabelKind::kXattr, kRingKeyLabel, key.key_name);
  if (key.customer_key.empty()) return;
  const crypto::Key random = env.secret_key();
  const std::string_view salt = crypto::view(random).substr(0, encryption::kSaltBytes);
  set_label(labels, LabelKind::kXattr, kCustomerSeedLabel,
            encryption::customer_reference(key.customer_key, salt).seed);
}

StoredEncryption upload_encryption(const metadata::BegunUpload& upload) {
  constexpr uint32_t kAnyVersion = UINT32_MAX;  // each part gets the newest version of the key
  if (auto seed = find_label(upload.labels, LabelKind::kXattr, kCustomerSeedLabel))
    return metadata::FileEncryption{.key = {.seed = *std::move(seed)}};
  if (auto name = find_label(upload.labels, LabelKind::kXattr, kRingKeyLabel))
    return metadata::FileEncryption{.key = {.ring_key = kAnyVersion}, .key_name = *std::move(name)};
  return std::nullopt;
}

std::string keyed_etag(std::string md5, const s3::Encryption& encryption, std::string_view salt) {
  if (encryption.customer_key.empty()) return md5;
  const crypto::Mac mac(crypto::derive(encryption.customer_key, "dogfs s3 etag", salt));
  return crypto::to_hex(crypto::view(mac.of(md5))).substr(0, md5.size());
}

void seal_checksums(Env& env, Labels& labels, const s3::Encryption& encryption) {
  if (encryption.customer_key.empty()) return;
  if (const auto checksum = checksum_of(labels)) {
    const std::string_view name = s3::checksum_name(checksum->first);
    erase_label(labels, LabelKind::kHeader, fmt::format("{}{}", metadata::kChecksumHeader, name));
    set_label(labels, LabelKind::kHeader, kSealedChecksumLabel,
              s3::to_base64(sealed_text(env, encryption, kSealedChecksumLabel,
                                        fmt::format("{} {}", name, checksum->second))));
  }
  const std::string parts =
      find_label(labels, LabelKind::kXattr, metadata::kPartsLabel).value_or("");
  if (const size_t colon = parts.find(':'); colon != std::string::npos)
    set_label(labels, LabelKind::kXattr, metadata::kPartsLabel,
              parts.substr(0, colon).append(kSealedPartsMark) +
                  sealed_text(env, encryption, metadata::kPartsLabel, parts.substr(colon)));
}

// A checksum that cannot be decrypted is left as it is, and the object then has none.
void open_checksums(Labels& labels, const s3::Encryption& encryption) {
  if (encryption.customer_key.empty()) return;
  const crypto::Key key = checksum_key(encryption);
  const auto sealed = find_label(labels, LabelKind::kHeader, kSealedChecksumLabel).value_or("");
  const std::string text =
      crypto::unwrap(key, kSealedChecksumLabel, s3::from_base64(sealed).value_or("")).value_or("");
  const size_t space = text.find(' ');
  if (const auto algorithm = s3::parse_checksum_name(text.substr(0, space)))
    set_checksum(labels, {*algorithm, text.substr(space + 1)});
  const std::string parts =
      find_label(labels, LabelKind::kXattr, metadata::kPartsLabel).value_or("");
  const size_t mark = parts.find(kSealedPartsMark);
  if (mark == std::string::npos) return;
  if (const auto checksums =
          crypto::unwrap(key, metadata::kPartsLabel, parts.substr(mark + kSealedPartsMark.size())))
    set_label(labels, LabelKind::kXattr, metadata::kPartsLabel, parts.substr(0, mark) + *checksums);
}

}  // namespace dogfs::nodes
