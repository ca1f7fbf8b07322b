#include "core/s3/encryption.h"

#include <algorithm>

#include "core/s3/digest.h"

namespace dogfs::s3 {
namespace {

// Empty: nothing is wrong.
std::string_view encryption_mistake(std::string_view method, const http::Headers& headers) {
  const auto get = [&](std::string_view end) {
    return headers.get(fmt::format("x-amz-server-side-encryption{}", end));
  };
  const std::string_view kind = get("");
  if (!kind.empty() && (method == "GET" || method == "HEAD"))
    return "a read cannot ask for encryption";
  if (!kind.empty() && kind != "AES256" && !kind.starts_with("aws:kms"))
    return "its method is unknown";
  if (kind.starts_with("aws:kms") == get("-aws-kms-key-id").empty())
    return "aws:kms and the id of a key go together";
  if (get("-customer-algorithm").empty() && get("-customer-key").empty()) return {};
  if (!kind.empty()) return "it names both a key of the client and one of the server";
  const std::string key = from_base64(get("-customer-key")).value_or("");
  const bool whole = get("-customer-algorithm") == "AES256" && key.size() == 32 &&
                     get("-customer-key-md5") == to_base64(Digest::of(Algorithm::kMd5, key));
  return whole ? "" : "a key of the client needs AES256, 32 bytes and their MD5";
}

}  // namespace

std::unexpected<Error> no_encryption() {
  return refuse(
      ErrorCode::kNotImplemented,
      "DogFS does not encrypt what it stores; encrypt on the client, or encrypt the disks");
}

Result<> check_no_encryption(std::string_view method, const http::Headers& headers) {
  const bool asks = std::ranges::any_of(headers, [](const http::Header& header) {
    return header.name.starts_with("x-amz-server-side-encryption") ||
           header.name.starts_with("x-amz-copy-source-server-side-encryption");
  });
  if (!asks) return {};
  const std::string_view mistake = encryption_mistake(method, headers);
  if (mistake.empty()) return no_encryption();
  return refuse(ErrorCode::kInvalidArgument, "The request for encryption is wrong: {}. {}", mistake,
                no_encryption().error().message);
}

}  // namespace dogfs::s3
