#include "nodes/gateway/s3/cors.h"

#include "core/s3/cors.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

constexpr std::string_view kCorsLabel = "s3.cors";

// Nothing: the bucket has none, or there is no bucket.
Task<std::optional<std::string>> stored_rules(S3Call& call) {
  const auto found = co_await call.client.stat(call.bucket_path());
  if (!found) co_return std::nullopt;
  co_return find_label(found->attributes.inode.labels, LabelKind::kXattr, kCorsLabel);
}

// Whether there is a rule for the request; its headers are the answer's then.
Task<bool> apply_rules(S3Call& call, s3::CorsRequest request) {
  const auto text = co_await stored_rules(call);
  const auto rules = s3::read_cors(text.value_or(""));
  const s3::CorsRule* rule = rules ? s3::find_rule(*rules, request) : nullptr;
  if (rule == nullptr) co_return false;
  for (const http::Header& header : s3::cors_headers(*rule, request))
    call.exchange.add_header(header.name, header.value);
  co_return true;
}

Task<s3::Result<>> change_rules(S3Call& call, std::optional<std::string> rules) {
  CO_TRY_VOID(co_await check_bucket(call));
  metadata::SetAttributes change;
  change.path = call.bucket_path();
  change.labels = {{LabelKind::kXattr, std::string(kCorsLabel), std::move(rules)}};
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  co_return s3::Result<>();
}

}  // namespace

Task<> add_cors_headers(S3Call& call) {
  const http::Headers& headers = call.headers();
  const std::string_view origin = headers.get("origin");
  if (origin.empty() || call.bucket.empty()) co_return;
  const std::string_view method =
      headers.find("access-control-request-method").value_or(call.exchange.request().method);
  (void)co_await apply_rules(call, {.origin = origin, .method = method, .headers = {}});
}

Task<s3::Result<>> answer_preflight(S3Call& call) {
  const http::Headers& headers = call.headers();
  const s3::CorsRequest request{.origin = headers.get("origin"),
                                .method = headers.get("access-control-request-method"),
                                .headers = headers.get("access-control-request-headers")};
  if (request.origin.empty() || request.method.empty())
    co_return s3::refuse(ErrorCode::kInvalidRequest,
                         "Insufficient information. Origin request header needed, and "
                         "Access-Control-Request-Method.");
  if (co_await apply_rules(call, request)) co_return co_await call.answer(200);
  co_return s3::refuse(
      ErrorCode::kAccessForbidden,
      "CORSResponse: This CORS request is not allowed. This is usually because "
      "the evaluation of Origin, request method / Access-Control-Request-Method or "
      "Access-Control-Request-Headers are not whitelisted by the resource's CORS "
      "spec.");
}

Task<Done> get_cors(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  auto rules = co_await stored_rules(call);
  if (!rules)
    co_return s3::refuse(ErrorCode::kNoSuchCorsConfiguration,
                         "The CORS configuration does not exist");
  HttpResponse response;
  response.headers.add("content-type", "application/xml");
  (void)co_await call.exchange.answer(std::move(response), *std::move(rules));
  co_return Done();
}

Task<Done> put_cors(S3Call& call) {
  CO_TRY(text, co_await call.read_xml());
  CO_TRY(rules, s3::read_cors(text));
  CO_TRY_VOID(co_await change_rules(call, s3::write_cors(rules)));
  co_return co_await call.answer(200);
}

Task<Done> delete_cors(S3Call& call) {
  CO_TRY_VOID(co_await change_rules(call, std::nullopt));
  co_return co_await call.answer(204);
}

}  // namespace dogfs::nodes::s3api
