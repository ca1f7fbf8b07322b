#include "core/s3/encryption.h"

#include <algorithm>

#include "core/base/error.h"
#include "core/namespace/api/encryption/ring_messages.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/xml_reader.h"

// Source: the user guide of Amazon S3, "Protecting data with server-side encryption".

namespace dogfs::s3 {
namespace {

constexpr std::string_view kAesMethod = "AES256";
constexpr std::string_view kKmsMethod = "aws:kms";
constexpr std::string_view kKeyIdSuffix = "-aws-kms-key-id";
constexpr std::string_view kAlgorithmSuffix = "-customer-algorithm";
constexpr std::string_view kKeySuffix = "-customer-key";
constexpr std::string_view kKeyMd5Suffix = "-customer-key-md5";
constexpr size_t kCustomerKeyBytes = 32;
constexpr size_t kKeyIdBytesMax = 2048;  // the same limit as in AWS KMS

std::string header_with(std::string_view prefix, std::string_view suffix) {
  return fmt::format("{}{}", prefix, suffix);
}

std::string md5_of_key(std::string_view key) { return to_base64(Digest::of(Algorithm::kMd5, key)); }

std::string_view method_name(EncryptionKind kind) {
  return kind == EncryptionKind::kKms ? kKmsMethod : kAesMethod;
}

Result<Encryption> read_method(std::string_view method, std::string_view key_id) {
  if (method == "aws:kms:dsse" || method == "aws:fsx" || method == "aws:backup")
    return refuse(ErrorCode::kNotImplemented,
                  "The encryption method {} is not supported. Use AES256 or aws:kms.", method);
  if (method != kAesMethod && method != kKmsMethod)
    return invalid_argument(kEncryptionHeader, "",
                            "The encryption method must be AES256 or aws:kms");
  if (method == kAesMethod && !key_id.empty())
    return invalid_argument(kEncryptionHeader, method,
                            "Only the encryption method aws:kms takes the id of a key");
  const auto visible = [](char c) { return c > ' ' && c <= '~'; };
  if (key_id.size() > kKeyIdBytesMax || !std::ranges::all_of(key_id, visible) ||
      kms_key_name(key_id).empty() != key_id.empty())
    return invalid_argument(header_with(kEncryptionHeader, kKeyIdSuffix), "",
                            "The id of a key must be its name, alias/NAME or its ARN");
  return Encryption{method == kAesMethod ? EncryptionKind::kS3 : EncryptionKind::kKms,
                    std::string(key_id)};
}

Result<Encryption> read_customer_key(const http::Headers& headers, std::string_view prefix) {
  for (const std::string_view suffix : {kAlgorithmSuffix, kKeySuffix, kKeyMd5Suffix})
    if (const std::string name = header_with(prefix, suffix); headers.get(name).empty())
      return invalid_argument(name, "", fmt::format("A customer key also needs {}", name));
  if (headers.get(header_with(prefix, kAlgorithmSuffix)) != kAesMethod)
    return refuse(ErrorCode::kInvalidEncryptionAlgorithmError,
                  "The algorithm of a customer key must be AES256");
  std::string key = from_base64(headers.get(header_with(prefix, kKeySuffix))).value_or("");
  if (key.size() != kCustomerKeyBytes)
    return invalid_argument(header_with(prefix, kKeySuffix), "",
                            "A customer key must be 32 bytes, in base64");
  if (headers.get(header_with(prefix, kKeyMd5Suffix)) != md5_of_key(key))
    return invalid_argument(header_with(prefix, kKeyMd5Suffix), "",
                            "The MD5 does not match the customer key. Send the MD5 of the key's 32 "
                            "bytes, in base64.");
  return Encryption{.kind = EncryptionKind::kCustomer, .customer_key = std::move(key)};
}

Result<bool> blocks_customer_keys(const pugi::xml_node& blocked) {
  TRY_VOID(xml::check_supported(blocked, {"EncryptionType"}));
  const std::string type = xml::text_of(blocked, "EncryptionType");
  if ((type != "SSE-C" && type != "NONE") || blocked.first_child() != blocked.last_child())
    return xml::malformed("BlockedEncryptionTypes needs one EncryptionType, SSE-C or NONE");
  return type == "SSE-C";
}

}  // namespace

Result<Encryption> read_encryption(const http::Headers& headers, std::string_view prefix) {
  const bool of_customer = std::ranges::any_of(headers, [&](const http::Header& header) {
    return header.name.starts_with(prefix) && header.name.contains("-customer-");
  });
  const std::string key_id_header = header_with(prefix, kKeyIdSuffix);
  const bool of_server = headers.has(prefix) || headers.has(key_id_header);
  if (of_customer && of_server)
    return invalid_argument(prefix, "", "Ask for a customer key or a key of the server, not both");
  if (of_customer) return read_customer_key(headers, prefix);
  if (of_server) return read_method(headers.get(prefix), headers.get(key_id_header));
  return Encryption();
}

http::Headers encryption_headers(const Encryption& encryption) {
  http::Headers out;
  if (encryption.kind == EncryptionKind::kCustomer) {
    out.add(header_with(kEncryptionHeader, kAlgorithmSuffix), kAesMethod);
    if (!encryption.customer_key.empty())
      out.add(header_with(kEncryptionHeader, kKeyMd5Suffix), md5_of_key(encryption.customer_key));
  } else if (encryption.kind != EncryptionKind::kNone) {
    out.add(kEncryptionHeader, method_name(encryption.kind));
    if (!encryption.key_id.empty())
      out.add(header_with(kEncryptionHeader, kKeyIdSuffix), encryption.key_id);
  }
  return out;
}

bool is_secret_header(std::string_view name) {
  return name.contains("-server-side-encryption-customer-key");
}

std::string_view kms_key_name(std::string_view key_id) {
  constexpr std::string_view kAlias = "alias/";
  if (key_id.starts_with("arn:") && key_id.contains('/'))
    key_id.remove_prefix(key_id.find('/') + 1);
  else if (key_id.starts_with(kAlias))
    key_id.remove_prefix(kAlias.size());
  return key_id == "aws/s3" ? metadata::kDefaultKeyName : key_id;
}

std::string ring_key_name(const Encryption& encryption) {
  if (encryption.kind != EncryptionKind::kS3 && encryption.kind != EncryptionKind::kKms) return {};
  const std::string_view name = kms_key_name(encryption.key_id);
  return std::string(name.empty() ? metadata::kDefaultKeyName : name);
}

Encryption with_ring_key(const std::string& name) {
  if (name.empty()) return {};
  if (name == metadata::kDefaultKeyName) return {EncryptionKind::kS3};
  return {EncryptionKind::kKms, name};
}

XmlWriter BucketEncryption::document() const {
  XmlWriter out("ServerSideEncryptionConfiguration");
  {
    const auto rule = out.in("Rule");
    if (by_default.kind != EncryptionKind::kNone) {
      const auto element = out.in("ApplyServerSideEncryptionByDefault");
      out.text("SSEAlgorithm", method_name(by_default.kind));
      if (!by_default.key_id.empty()) out.text("KMSMasterKeyID", by_default.key_id);
    }
    out.flag("BucketKeyEnabled", bucket_key);
    if (blocks_customer_keys) {
      const auto element = out.in("BlockedEncryptionTypes");
      out.text("EncryptionType", *blocks_customer_keys ? "SSE-C" : "NONE");
    }
  }
  return out;
}

Result<BucketEncryption> read_bucket_encryption(std::string_view text) {
  pugi::xml_document document;
  TRY(root, xml::parse(document, text, "ServerSideEncryptionConfiguration"));
  const pugi::xml_node rule = xml::child(root, "Rule");
  if (!rule || root.first_child() != root.last_child())
    return xml::malformed("it needs exactly one Rule");
  TRY_VOID(xml::check_supported(
      rule, {"ApplyServerSideEncryptionByDefault", "BucketKeyEnabled", "BlockedEncryptionTypes"}));
  BucketEncryption out;
  if (const pugi::xml_node apply = xml::child(rule, "ApplyServerSideEncryptionByDefault")) {
    TRY_VOID(xml::check_supported(apply, {"SSEAlgorithm", "KMSMasterKeyID"}));
    TRY(method,
        read_method(xml::text_of(apply, "SSEAlgorithm"), xml::text_of(apply, "KMSMasterKeyID")));
    out.by_default = std::move(method);
  }
  const std::string bucket_key = xml::text_of(rule, "BucketKeyEnabled");
  if (!bucket_key.empty() && bucket_key != "true" && bucket_key != "false")
    return xml::malformed("BucketKeyEnabled must be true or false");
  out.bucket_key = bucket_key == "true";
  if (const pugi::xml_node blocked = xml::child(rule, "BlockedEncryptionTypes");
      blocked.first_child()) {
    TRY(blocks, blocks_customer_keys(blocked));
    out.blocks_customer_keys = blocks;
  }
  if (out.by_default.kind == EncryptionKind::kNone && !out.blocks_customer_keys)
    return xml::malformed(
        "the Rule needs ApplyServerSideEncryptionByDefault or BlockedEncryptionTypes");
  return out;
}

}  // namespace dogfs::s3
