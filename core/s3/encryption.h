#pragma once
// Server-side encryption as requests, answers and bucket settings spell it. No error of this file
// holds a customer's key or its MD5. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/http/headers.h"
#include "core/s3/error.h"
#include "core/s3/xml.h"

namespace dogfs::s3 {

// The names of all other headers of encryption begin with one of these.
inline constexpr std::string_view kEncryptionHeader = "x-amz-server-side-encryption";
inline constexpr std::string_view kSourceEncryptionHeader =
    "x-amz-copy-source-server-side-encryption";

enum class EncryptionKind : uint8_t {
  kNone,
  kS3,        // SSE-S3, "AES256"
  kKms,       // SSE-KMS, "aws:kms"
  kCustomer,  // SSE-C
};

struct Encryption {
  EncryptionKind kind = EncryptionKind::kNone;
  std::string key_id = {};        // for kKms, as the client spelled it; empty: it named no key
  std::string customer_key = {};  // 32 bytes; set only for kCustomer
  bool operator==(const Encryption&) const = default;
};

// Reads the headers whose names begin with `prefix`. kInvalidArgument,
// kInvalidEncryptionAlgorithmError; kNotImplemented for a method that only Amazon has.
Result<Encryption> read_encryption(const http::Headers& headers,
                                   std::string_view prefix = kEncryptionHeader);
// The headers that tell a client how its object is encrypted.
http::Headers encryption_headers(const Encryption& encryption);
// Whether the value of this header or form field is a customer's key, or its MD5.
bool is_secret_header(std::string_view name);

// Extracts NAME from a KMS key id: "NAME", "alias/NAME" or "arn:aws:kms:REGION:ACCOUNT:key/NAME".
// Amazon's own key, "alias/aws/s3", maps to the default key.
std::string_view kms_key_name(std::string_view key_id);
// Maps S3 encryption to the name of a cluster key: the default key for SSE-S3, the named key for
// SSE-KMS, and "" otherwise.
std::string ring_key_name(const Encryption& encryption);
Encryption with_ring_key(const std::string& name);

// The document of PutBucketEncryption.
struct BucketEncryption {
  Encryption by_default;  // the encryption of new objects; never SSE-C
  bool bucket_key = false;
  std::optional<bool> blocks_customer_keys;  // absent: the document does not say
  XmlWriter document() const;
};
// Parses a PutBucketEncryption body. Fails with kMalformedXml, or like read_encryption().
Result<BucketEncryption> read_bucket_encryption(std::string_view text);

}  // namespace dogfs::s3
