#include "sim/run/workloads/backup/foreign_bucket.h"

#include <cstdlib>

#include <fmt/format.h>

#include "core/http/date.h"
#include "core/http/percent.h"
#include "core/http/range.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/signature.h"

namespace dogfs::sim {

std::string BucketRequest::key() const {
  const size_t slash = head.path.find('/', 1);
  return slash == std::string::npos ? "" : head.path.substr(slash + 1);
}

std::string BucketRequest::parameter(std::string_view name) const {
  const http::Query query = http::parse_query(head.query).value_or(http::Query());
  return std::string(http::find(query, name).value_or(""));
}

std::string BucketRequest::summary() const {
  if (key().empty()) return "LIST " + parameter("prefix");
  return fmt::format("{} {}", head.headers.has("range") ? "RANGE" : method, key());
}

nodes::S3Answer s3_error_answer(int status, std::string_view code) {
  return {status, {}, fmt::format("<Error><Code>{}</Code></Error>", code)};
}

ForeignBucket::ForeignBucket(Random& random)
    : region_(random.chance(1, 3) ? "eu-west-1" : "us-east-1"),
      clock_offset_seconds_(random.chance(1, 4) ? 3600 : 0),
      page_keys_(random.chance(1, 2) ? random.between(4, 12) : 1000),
      uses_kms_(random.chance(1, 4)),
      ignores_ranges_(random.chance(1, 6)) {}

uint64_t ForeignBucket::used_bytes() const {
  uint64_t sum = 0;
  for (const auto& [key, bytes] : objects) sum += bytes.size();
  return sum;
}

nodes::S3Answer ForeignBucket::answer(const BucketRequest& request, WallTime now) {
  constexpr int64_t kSkewSecondsMax = 900;
  const int64_t seconds = now.seconds() + clock_offset_seconds_;
  const auto refusal = [&](int status, std::string_view code) {
    nodes::S3Answer out = s3_error_answer(status, code);
    out.headers.add("date", http::http_date(seconds));
    out.headers.add("x-amz-bucket-region", region_);
    return out;
  };
  const s3::SignedRequest sent{request.method, request.head.path, request.head.query,
                               request.head.headers};
  const auto signature = s3::read_authorization(sent).value_or(std::nullopt);
  if (!signature) return refusal(403, "AccessDenied");
  if (signature->scope.region != region_) return refusal(400, "AuthorizationHeaderMalformed");
  if (std::abs(http::parse_compact_date(signature->time).value_or(0) - seconds) > kSkewSecondsMax)
    return refusal(403, "RequestTimeTooSkewed");
  if (!s3::verify(sent, *signature, s3::signing_key(kForeignSecret, signature->scope), seconds))
    return refusal(403, "SignatureDoesNotMatch");
  if (request.method == "PUT") return put(request);
  if (request.method == "GET") return request.key().empty() ? list(request) : get(request);
  if (request.method != "DELETE") return refusal(501, "NotImplemented");
  objects.erase(request.key());
  return {204, {}, ""};
}

nodes::S3Answer ForeignBucket::answer_with_etag(std::string_view object) const {
  nodes::S3Answer out{200, {}, ""};
  const auto algorithm = uses_kms_ ? s3::Algorithm::kSha256 : s3::Algorithm::kMd5;
  out.headers.add("etag", fmt::format("\"{:.32}\"", s3::to_hex(s3::Digest::of(algorithm, object))));
  if (uses_kms_) out.headers.add("x-amz-server-side-encryption", "aws:kms");
  return out;
}

nodes::S3Answer ForeignBucket::put(const BucketRequest& request) {
  const auto md5 = request.head.headers.find("content-md5");
  if (md5 && md5 != s3::to_base64(s3::Digest::of(s3::Algorithm::kMd5, request.body)))
    return s3_error_answer(400, "BadDigest");
  if (used_bytes() + request.body.size() > capacity_bytes)
    return s3_error_answer(403, "QuotaExceeded");
  objects[request.key()] = request.body;
  return answer_with_etag(request.body);
}

nodes::S3Answer ForeignBucket::get(const BucketRequest& request) const {
  const auto found = objects.find(request.key());
  if (found == objects.end()) return s3_error_answer(404, "NoSuchKey");
  const std::string& bytes = found->second;
  const auto asked =
      http::parse_range(ignores_ranges_ ? "" : request.head.headers.get("range"), bytes.size());
  if (asked.unsatisfiable) return s3_error_answer(416, "InvalidRange");
  const auto [offset, length] = asked.range.value_or(http::ByteRange{0, bytes.size()});
  nodes::S3Answer out = answer_with_etag(bytes);
  out.body = bytes.substr(offset, length);
  if (!asked.range) return out;
  out.status = 206;
  out.headers.add("content-range",
                  fmt::format("bytes {}-{}/{}", offset, offset + length - 1, bytes.size()));
  return out;
}

nodes::S3Answer ForeignBucket::list(const BucketRequest& request) const {
  const std::string prefix = request.parameter("prefix");
  const std::string token = request.parameter("continuation-token");
  auto next = token.empty() ? objects.lower_bound(prefix) : objects.upper_bound(token);
  const auto has_more = [&] { return next != objects.end() && next->first.starts_with(prefix); };
  std::string xml;
  for (uint64_t count = 0; count < page_keys_ && has_more(); ++count, ++next)
    if (next->first != unlisted_key)
      xml += fmt::format("<Contents><Key>{}</Key><Size>{}</Size></Contents>", next->first,
                         next->second.size());
  if (has_more())
    xml += fmt::format("<NextContinuationToken>{}</NextContinuationToken>", std::prev(next)->first);
  return {200,
          {},
          fmt::format("<ListBucketResult><IsTruncated>{}</IsTruncated>{}</ListBucketResult>",
                      has_more(), xml)};
}

}  // namespace dogfs::sim
