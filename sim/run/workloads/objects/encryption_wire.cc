// Converts the model's encryption kinds to and from S3 headers and documents.

#include <utility>

#include "core/s3/checksums/digest.h"
#include "sim/run/workloads/objects/documents.h"
#include "sim/run/workloads/objects/wire.h"

namespace dogfs::sim {
namespace {

using model::Sse;

std::string customer_key(Sse sse) {
  constexpr size_t kKeyBytes = 32;
  std::string key(kKeyBytes, static_cast<char>('a' + std::to_underlying(sse)));
  return key;
}

std::string customer_key_md5(Sse sse) {
  return s3::to_base64(s3::Digest::of(s3::Algorithm::kMd5, customer_key(sse)));
}

std::string_view sse_method(Sse sse) { return sse == Sse::kS3 ? "AES256" : "aws:kms"; }

}  // namespace

void add_encryption(Sse sse, std::string_view prefix, http::Headers& headers) {
  const auto add = [&](std::string_view suffix, std::string_view value) {
    headers.add(fmt::format("{}server-side-encryption{}", prefix, suffix), value);
  };
  if (sse == Sse::kS3 || sse == Sse::kKms) add("", sse_method(sse));
  if (sse == Sse::kKms) add("-aws-kms-key-id", model::kKmsKeyName);
  if (!is_customer(sse)) return;
  add("-customer-algorithm", "AES256");
  add("-customer-key", s3::to_base64(customer_key(sse)));
  add("-customer-key-md5", customer_key_md5(sse));
}

std::string encryption_document(Sse sse, bool blocks_customer_keys) {
  std::string by_default = xml_element("SSEAlgorithm", sse_method(sse));
  if (sse == Sse::kKms) by_default += xml_element("KMSMasterKeyID", model::kKmsKeyName);
  const std::string blocked =
      xml_element("EncryptionType", blocks_customer_keys ? "SSE-C" : "NONE");
  return xml_element(
      "ServerSideEncryptionConfiguration",
      xml_element("Rule", xml_element("ApplyServerSideEncryptionByDefault", by_default) +
                              xml_element("BlockedEncryptionTypes", blocked)));
}

Sse sse_of_method(std::string_view method) {
  if (method.empty()) return Sse::kNone;
  return method == sse_method(Sse::kS3) ? Sse::kS3 : Sse::kKms;
}

std::optional<Sse> encryption_in(const http::Headers& headers) {
  if (!headers.has("x-amz-server-side-encryption-customer-algorithm"))
    return sse_of_method(headers.get("x-amz-server-side-encryption"));
  const auto md5 = headers.find("x-amz-server-side-encryption-customer-key-md5");
  if (!md5) return std::nullopt;
  return md5 == customer_key_md5(Sse::kCustomerA) ? Sse::kCustomerA : Sse::kCustomerB;
}

}  // namespace dogfs::sim
