#include "nodes/gateway/s3/s3_call.h"

#include <charconv>

#include "core/s3/requests.h"
#include "nodes/gateway/objects/object_body.h"
#include "nodes/gateway/objects/object_place.h"

namespace dogfs::nodes {

using s3::ErrorCode;

s3::Result<uint64_t> S3Call::number(std::string_view name, uint64_t otherwise,
                                    uint64_t most) const {
  const auto text = http::find(query, name);
  if (!text || text->empty()) return otherwise;
  uint64_t value = 0;
  const char* end = text->data() + text->size();
  const auto [rest, error] = std::from_chars(text->data(), end, value);
  if (error != std::errc() || rest != end || value > most)
    return s3::refuse(ErrorCode::kInvalidArgument, "{} must be a number from 0 to {}", name, most);
  return value;
}

void S3Call::write_owner(s3::XmlWriter& xml) const {
  const auto element = xml.in("Owner");
  xml.text("ID", owner).text("DisplayName", s3::name_of_id(owner));
}

Task<s3::Result<metadata::Attributes>> S3Call::attributes_of(std::string of_key) {
  CO_TRY(found, co_await find_object(*this, std::move(of_key)));
  co_return std::move(found.attributes);
}

Task<s3::Result<>> S3Call::may(std::string action, std::string of_key) {
  return access->check(caller, {.action = std::move(action),
                                .bucket = bucket,
                                .key = of_key,
                                .request = &exchange.request(),
                                .query = query,
                                .find = [this, of_key] { return attributes_of(of_key); }});
}

Task<s3::Result<>> S3Call::may(std::string action, std::string of_key, std::string version) {
  S3Call other = *this;
  other.query.clear();
  if (!version.empty()) other.query.emplace_back("versionId", std::move(version));
  co_return co_await other.may(std::move(action), std::move(of_key));
}

Task<s3::Result<>> S3Call::answer(int status, http::Headers answer_headers) {
  (void)co_await exchange.answer({.status = status, .headers = std::move(answer_headers)}, {});
  co_return s3::Result<>();
}

Task<s3::Result<>> S3Call::answer(s3::XmlWriter xml, int status) {
  return answer_document(std::move(xml).end(), status);
}

Task<s3::Result<>> S3Call::answer_document(std::string xml, int status) {
  HttpResponse response{.status = status, .headers = {}};
  response.headers.add("content-type", "application/xml");
  (void)co_await exchange.answer(std::move(response), std::move(xml));
  co_return s3::Result<>();
}

Task<s3::Result<std::string>> S3Call::read_xml() {
  CO_TRY(expected, ObjectBody::expected(*this));
  ObjectBody body(env, exchange, std::move(expected));
  std::string text;
  for (;;) {
    const auto bytes = co_await body.read(s3::kXmlBytesMax);
    if (!bytes) co_return std::unexpected(body.refusal().value_or(translate(bytes.error())));
    if (bytes->empty()) break;
    text += bytes->text();
    if (text.size() > s3::kXmlBytesMax)
      co_return s3::refuse(ErrorCode::kEntityTooLarge, "The body is longer than {} bytes",
                           s3::kXmlBytesMax);
  }
  if (on_xml) CO_TRY_VOID(co_await on_xml(text));
  co_return text;
}

s3::Error translate(const Error& error) {
  const auto as = [&](ErrorCode code) { return s3::Error{code, error.message}; };
  switch (error.code) {
    case Code::kNotFound: return as(ErrorCode::kNoSuchKey);
    case Code::kDenied: return as(ErrorCode::kAccessDenied);
    case Code::kExists: return as(ErrorCode::kPreconditionFailed);
    case Code::kNoSpace: return as(ErrorCode::kQuotaExceeded);
    case Code::kTooLarge: return as(ErrorCode::kEntityTooLarge);
    case Code::kInvalid: return as(ErrorCode::kInvalidArgument);
    case Code::kUnsupported: return as(ErrorCode::kNotImplemented);
    // Clients ask again then. An operation with the same outcome may be done twice.
    case Code::kPrecondition:  // such as a policy that needs more servers than there are
    case Code::kUnavailable:
    case Code::kNotLeader:
    case Code::kDeadline:
    case Code::kUnknown: return as(ErrorCode::kServiceUnavailable);
    case Code::kClosed: return as(ErrorCode::kIncompleteBody);
    default: return as(ErrorCode::kInternalError);
  }
}

Task<> answer_error(HttpExchange& exchange, s3::Error error) {
  exchange.request().note->error = error_name(error.code);
  if (exchange.answered()) co_return;
  s3::XmlWriter xml("Error", false);
  xml.text("Code", error_name(error.code)).text("Message", error.message);
  xml.text("Resource", exchange.request().path);
  xml.text("RequestId", fmt::format("{:016X}", exchange.request().number));
  HttpResponse response{.status = http_status(error.code), .headers = {}};
  response.headers.add("content-type", "application/xml");
  (void)co_await exchange.answer(std::move(response), std::move(xml).end());
}

}  // namespace dogfs::nodes
