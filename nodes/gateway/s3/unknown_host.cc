#include "nodes/gateway/s3/unknown_host.h"

#include <algorithm>
#include <array>

#include "nodes/gateway/s3/operations.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

std::vector<std::string> buckets_of_host(const S3Call& call) {
  std::vector<std::string> names = s3::possible_buckets(call.host);
  std::erase_if(names, [](const std::string& name) { return !is_new_bucket_name(name); });
  return names;
}

std::unexpected<s3::Error> refuse_host(const S3Call& call, std::string_view bucket) {
  return s3::refuse(ErrorCode::kInvalidRequest,
                    "The host {0} seems to name the bucket {1}. Set the client to path style, or "
                    "start the gateway with --domain {2}. If {0} is the gateway's own name, start "
                    "it with --domain {0}.",
                    call.host.name, bucket, call.host.name.substr(bucket.size() + 1));
}

// Clients send CreateBucket with the default type of their HTTP library: XML, JSON, plain text, a
// form or an octet stream. So only types that describe a file count.
bool is_type_of_file(std::string_view header) {
  constexpr auto kBeginnings = std::to_array<std::string_view>(
      {"image/", "video/", "audio/", "font/", "text/html", "text/css", "text/csv",
       "text/javascript", "text/markdown", "application/javascript", "application/pdf",
       "application/zip", "application/gzip", "application/x-directory", "application/x-empty",
       "inode/", "httpd/unix-directory"});
  const std::string type = http::lower_case(header);
  return std::ranges::any_of(kBeginnings,
                             [&](std::string_view known) { return type.starts_with(known); });
}

// Whether a header shows that a PUT uploads an object. Content-MD5 does not: MinIO's SDKs send it
// with CreateBucket. check_understood() has already refused metadata, tags, classes and copy
// sources.
bool is_sign_of_upload(const http::Header& header) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"x-amz-trailer", "x-amz-decoded-content-length", "content-disposition", "content-language"});
  if (header.name == "content-type") return is_type_of_file(header.value);
  if (header.name == "content-encoding") return header.value.contains("aws-chunked");
  return header.name.starts_with("x-amz-checksum-") ||
         std::ranges::find(kNames, header.name) != kNames.end();
}

// Whether a request without a key looks like an object operation, such as by the x-id that SDKs
// add.
bool is_meant_for_object(const S3Call& call) {
  if (!call.key().empty()) return false;
  if (call.parameter("x-id").ends_with("Object")) return true;
  return call.operation->name == "CreateBucket" &&
         std::ranges::any_of(call.headers, is_sign_of_upload);
}

Task<s3::Result<bool>> bucket_exists(S3Call& call, std::string name) {
  const auto found = co_await call.objects.bucket(std::move(name));
  if (!found && found.error().code != ErrorCode::kNoSuchBucket) CO_TRY_VOID(found);
  co_return found.has_value();
}

bool may_come_from_host(const S3Call& call, ErrorCode code) {
  switch (code) {
    case ErrorCode::kAccessForbidden:
    case ErrorCode::kInvalidBucketName:
    case ErrorCode::kNoSuchBucket: return true;
    case ErrorCode::kMalformedXml:
    case ErrorCode::kMaxMessageLengthExceeded:
    case ErrorCode::kNotImplemented: return call.key().empty();
    case ErrorCode::kSignatureDoesNotMatch:  // SigV2 also signs a bucket in the host name
      return call.has("AWSAccessKeyId") || call.headers.get("authorization").starts_with("AWS ");
    default: return false;
  }
}

}  // namespace

// A gateway at files.example.org has to go on serving when a user creates the bucket "files". So
// only the creation and the deletion of buckets are refused, and only if the host's bucket exists.
// If the rest of the host is a known name of the gateway, either condition suffices.
Task<Done> check_unknown_host(S3Call& call, std::vector<std::string> own_names) {
  const std::vector<std::string> names = buckets_of_host(call);
  if (names.empty() || s3::is_own_name(call.host, own_names)) co_return Done();
  const bool for_object = is_meant_for_object(call);
  const bool creates = call.operation->name == "CreateBucket";
  bool suspect = creates || call.operation->name == "DeleteBucket";
  if (creates) {
    CO_TRY(again, co_await bucket_exists(call, call.bucket_name()));
    suspect = !again;
  }
  for (const std::string& name : names) {
    const bool local = s3::stands_before_own_name(call.host, name, own_names);
    if (name == call.bucket_name() || !(suspect || for_object || local)) continue;
    if (suspect && local) co_return refuse_host(call, name);
    CO_TRY(exists, co_await bucket_exists(call, name));
    if (exists) co_return refuse_host(call, name);
  }
  if (for_object) co_return refuse_host(call, names.front());
  co_return Done();
}

s3::Error with_host_advice(const S3Call& call, s3::Error error) {
  // Give no hint about the host for a copy, whose missing bucket may be its source.
  if (error.code == ErrorCode::kNoSuchBucket && !call.host.bucket.empty() &&
      !call.headers.has("x-amz-copy-source"))
    error.message = fmt::format(
        "The specified bucket does not exist. By the gateway's --domain, the host {} names the "
        "bucket {}.",
        call.host.name, call.host.bucket);
  if (!may_come_from_host(call, error.code) || buckets_of_host(call).empty()) return error;
  if (!error.message.ends_with('.')) error.message += '.';
  error.message += fmt::format(
      " If the host {} names a bucket, set the client to path style, or start the gateway with "
      "--domain.",
      call.host.name);
  return error;
}

}  // namespace dogfs::nodes::s3api
