#include "nodes/gateway/s3/copy_source.h"

#include <algorithm>

#include "core/http/etag.h"
#include "nodes/gateway/s3/answers.h"
#include "nodes/gateway/s3/error_answer.h"
#include "nodes/gateway/s3/rights.h"

namespace dogfs::nodes::s3api {

s3::Result<ObjectRequest> read_copy_source(std::string_view header) {
  constexpr std::string_view kVersion = "?versionId=";
  const size_t question = std::min(header.rfind(kVersion), header.size());
  std::string path = http::percent_decode(header.substr(0, question)).value_or("");
  if (path.starts_with('/')) path.erase(0, 1);
  const size_t slash = path.find('/');
  if (slash == std::string::npos || slash == 0 || slash + 1 == path.size())
    return s3::invalid_argument("x-amz-copy-source", header,
                                "x-amz-copy-source must be BUCKET/KEY, percent-encoded");
  ObjectRequest source{.bucket_name = path.substr(0, slash), .key = path.substr(slash + 1)};
  if (question == header.size()) return source;
  source.version = http::percent_decode(header.substr(question + kVersion.size())).value_or("");
  TRY_VOID(check_version_id(source.version));
  return source;
}

Task<s3::Result<CopySource>> find_copy_source(S3Call& call) {
  using s3::ErrorCode;
  CO_TRY(source, read_copy_source(call.headers.get("x-amz-copy-source")));
  source.encryption = call.source_encryption;
  source.may_read_snapshot = true;
  source.admit = [&call](ObjectRequest& request) { return check_source_rights(call, request); };
  s3::Result<metadata::ObjectVersion> found =
      s3::refuse(ErrorCode::kNoSuchBucket, "The specified bucket does not exist");
  if (names_bucket(source.bucket_name)) found = co_await call.objects.find(source);
  if (found && found->delete_marker)
    found = source.version.empty()
                ? s3::refuse(ErrorCode::kNoSuchKey, "The specified key does not exist.")
                : s3::refuse(ErrorCode::kInvalidRequest,
                             "The source is a delete marker; copy another version");
  if (!found) co_return std::unexpected(with_names(std::move(found).error(), source));
  CO_TRY_VOID(check_customer_key(found->encryption, source.encryption));
  CO_TRY_VOID(check_source_conditions(call, *found));
  co_return CopySource{std::move(source), *std::move(found)};
}

Done check_source_conditions(const S3Call& call, const metadata::ObjectVersion& source) {
  constexpr std::string_view kPrefix = "x-amz-copy-source-";
  const http::CacheValidators there{source.etag, source.modified.seconds()};
  if (http::evaluate_read_preconditions(call.headers, there, kPrefix) ==
      http::PreconditionResult::kGoOn)
    return {};
  return read_condition_failed(call, source, kPrefix);
}

void add_source_version_header(const S3Call& call, const CopySource& source) {
  if (source.request.bucket->versioning != metadata::Versioning::kNever)
    call.add_header("x-amz-copy-source-version-id", source.object.version);
}

}  // namespace dogfs::nodes::s3api
