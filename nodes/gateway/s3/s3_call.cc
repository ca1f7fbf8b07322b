#include "nodes/gateway/s3/s3_call.h"

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"

namespace dogfs::nodes::s3api {

s3::Result<uint32_t> S3Call::number(std::string_view name, uint32_t otherwise) const {
  const std::string text =
      name.starts_with("x-amz-") ? std::string(headers.get(name)) : parameter(name);
  if (text.empty()) return otherwise;
  const int64_t value = http::parse_integer(text).value_or(-1);
  if (value >= 0 && value <= INT32_MAX) return static_cast<uint32_t>(value);
  return s3::invalid_argument(name, text,
                              fmt::format("{} must be a number from 0 to {}", name, INT32_MAX));
}

bool S3Call::header_is_true(std::string_view name) const {
  return http::lower_case(headers.get(name)) == "true";
}

Task<Done> S3Call::reserve(uint64_t bytes) const {
  co_return to_s3_error(co_await exchange.reserve(bytes));
}

Task<Done> S3Call::answer(int status, http::Headers answer_headers) const {
  (void)co_await exchange.answer({.status = status, .headers = std::move(answer_headers)}, {});
  co_return Done();
}

Task<Done> S3Call::answer(s3::XmlWriter xml, int status) const {
  return answer_document(std::move(xml).end(), "application/xml", status);
}

Task<Done> S3Call::answer_document(std::string text, std::string type, int status) const {
  HttpResponse response{.status = status, .headers = {}};
  response.headers.add("content-type", type);
  (void)co_await exchange.answer(std::move(response), std::move(text));
  co_return Done();
}

bool names_bucket(std::string_view name) {
  return metadata::check_name(name) && metadata::may_be_bucket(name);
}

Done check_version_id(std::string_view id) {
  if (!id.empty() && id.size() <= limits::kVersionIdBytesMax) return {};
  return s3::invalid_argument(
      "versionId", id, fmt::format("A version id has 1 to {} bytes", limits::kVersionIdBytesMax));
}

}  // namespace dogfs::nodes::s3api
