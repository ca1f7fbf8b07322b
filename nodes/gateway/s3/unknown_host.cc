#include "nodes/gateway/s3/unknown_host.h"

#include <algorithm>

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

// SDKs name operations on objects in x-id, and send no checksum with CreateBucket.
bool is_meant_for_object(const S3Call& call) {
  if (!call.key().empty()) return false;
  if (call.parameter("x-id").ends_with("Object")) return true;
  return call.operation->name == "CreateBucket" &&
         std::ranges::any_of(call.headers, [](const http::Header& header) {
           return header.name.starts_with("x-amz-checksum-") || header.name == "x-amz-trailer";
         });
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
    case ErrorCode::kSignatureDoesNotMatch:  // version 2 signs the bucket of the host
      return call.has("AWSAccessKeyId") || call.headers.get("authorization").starts_with("AWS ");
    default: return false;
  }
}

}  // namespace

// A gateway at files.example.org has to go on serving when a user creates the bucket "files". So
// only the creation and the deletion of buckets are refused, except below localhost, which is
// always a name of the gateway itself.
Task<Done> check_unknown_host(S3Call& call) {
  const std::vector<std::string> names = buckets_of_host(call);
  if (names.empty()) co_return Done();
  const bool for_object = is_meant_for_object(call);
  const bool creates = call.operation->name == "CreateBucket";
  bool suspect = creates || call.operation->name == "DeleteBucket";
  if (creates) {
    CO_TRY(again, co_await bucket_exists(call, call.bucket_name()));
    suspect = !again;
  }
  for (const std::string& name : names) {
    const bool local = call.host.name == name + ".localhost";
    if (name == call.bucket_name() || !(suspect || for_object || local)) continue;
    CO_TRY(exists, co_await bucket_exists(call, name));
    if (exists) co_return refuse_host(call, name);
  }
  if (for_object) co_return refuse_host(call, names.front());
  co_return Done();
}

s3::Error with_host_advice(const S3Call& call, s3::Error error) {
  // The missing bucket of a copy may be its source.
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
