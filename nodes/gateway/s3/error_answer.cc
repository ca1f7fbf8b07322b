#include "nodes/gateway/s3/error_answer.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

// The store does not tell which of several conditions failed; the first is named then.
std::string_view failed_write_condition(const S3Call& call) {
  for (const std::string_view name :
       {"If-Match", "If-None-Match", "x-amz-if-match-size", "x-amz-if-match-last-modified-time"})
    if (call.headers.has(http::lower_case(name))) return name;
  return {};
}

void add_call_details(const S3Call& call, s3::Error& error) {
  auto& details = error.details;
  switch (error.code) {
    case ErrorCode::kNoSuchUpload:
    case ErrorCode::kInvalidPart:
    case ErrorCode::kInvalidPartOrder:
      details.emplace_back("UploadId", call.parameter("uploadId"));
      break;
    case ErrorCode::kPreconditionFailed:
      if (details.empty()) details.emplace_back("Condition", failed_write_condition(call));
      break;
    case ErrorCode::kMethodNotAllowed:
      details = {{"Method", call.method()}, {"ResourceType", "DeleteMarker"}};
      break;
    default: break;
  }
}

}  // namespace

s3::Error with_names(s3::Error error, const ObjectRequest& request) {
  auto& details = error.details;
  if (!details.empty()) return error;
  switch (error.code) {
    case ErrorCode::kNoSuchKey: details = {{"Key", request.key}}; break;
    case ErrorCode::kNoSuchVersion:
      details = {{"Key", request.key}, {"VersionId", request.version}};
      break;
    case ErrorCode::kKeyTooLongError:
      details = {{"Size", std::to_string(request.key.size())},
                 {"MaxSizeAllowed", std::to_string(limits::kKeyBytesMax)}};
      break;
    case ErrorCode::kBucketAlreadyExists:
    case ErrorCode::kBucketAlreadyOwnedByYou:
    case ErrorCode::kBucketNotEmpty:
    case ErrorCode::kInvalidBucketName:
    case ErrorCode::kNoSuchBucket:
    case ErrorCode::kNoSuchBucketPolicy:
    case ErrorCode::kNoSuchCorsConfiguration:
    case ErrorCode::kNoSuchLifecycleConfiguration:
    case ErrorCode::kNoSuchPublicAccessBlockConfiguration:
    case ErrorCode::kNoSuchTagSet:
    case ErrorCode::kObjectLockConfigurationNotFoundError:
    case ErrorCode::kOwnershipControlsNotFoundError:
    case ErrorCode::kServerSideEncryptionConfigurationNotFoundError:
      details = {{"BucketName", request.bucket_name}};
      break;
    default: break;
  }
  return error;
}

// Whatever bytes the request had, the document is XML that every parser reads.
Task<> answer_error(S3Call& call, s3::Error error) {
  const HttpRequest& request = call.exchange.request();
  request.note->error = error_name(error.code);
  if (call.exchange.answered()) co_return;
  error = with_names(std::move(error), call.request);
  add_call_details(call, error);
  // kMethodNotAllowed arises only for a delete marker, which allows only DELETE.
  if (error.code == ErrorCode::kMethodNotAllowed) {
    call.add_header("allow", "DELETE");
    call.add_header("x-amz-delete-marker", "true");
  }
  s3::XmlWriter xml("Error", false);
  xml.text("Code", error_name(error.code)).text("Message", s3::xml_text(error.message));
  for (const auto& [name, value] : error.details)
    if (!value.empty()) xml.text(name, s3::xml_text(value));
  xml.text("Resource", s3::xml_text(request.path));
  xml.text("RequestId", fmt::format("{:016X}", request.number));
  (void)co_await call.answer(std::move(xml), http_status(error.code));
}

}  // namespace dogfs::nodes::s3api
