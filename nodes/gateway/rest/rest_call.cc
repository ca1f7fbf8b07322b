#include "nodes/gateway/rest/rest_call.h"

#include <charconv>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "core/namespace/api/path.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/json_reader.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kJsonBytesMax = 512 * limits::kKiB;  // enough for the ETags of 10,000 parts
constexpr size_t kLogInBytesMax = 4 * limits::kKiB;   // small, because anybody may send a login
constexpr std::string_view kUnsignedPayload = "UNSIGNED-PAYLOAD";

// The members of a body that the audit log may have: never a secret.
std::string audited_part(const nlohmann::json& body) {
  auto out = nlohmann::json::object();
  for (const char* name : {"from",       "to",       "name",           "user",     "servers",
                           "plan",       "policies", "groups",         "disabled", "version",
                           "access_key", "bytes",    "entries",        "enabled",  "seconds",
                           "path",       "mode",     "role",           "server",   "force",
                           "group",      "policy",   "encryption_key", "inherit",  "never"})
    if (body.contains(name)) out[name] = body[name];
  constexpr size_t kAuditedBytesMax = 10'000;
  return out.dump().substr(0, kAuditedBytesMax);
}

}  // namespace

std::string RestCall::parameter(std::string_view name, std::string_view otherwise) const {
  return std::string(http::find(query, name).value_or(otherwise));
}

Result<uint64_t> RestCall::number(std::string_view name, uint64_t otherwise, uint64_t most) const {
  const auto text = http::find(query, name);
  if (!text) return otherwise;
  uint64_t value = 0;
  const char* const end = text->data() + text->size();
  const auto read = std::from_chars(text->data(), end, value);
  if (read.ec == std::errc() && read.ptr == end && value > 0 && value <= most) return value;
  return fail(Code::kInvalid, "{} must be a number from 1 to {}", name, most);
}

int64_t RestCall::now() const { return env.wall_now().seconds(); }

AccessFacts RestCall::facts() const {
  AccessFacts out = http_facts(exchange.request());
  out.add("s3:signatureversion", "AWS4-HMAC-SHA256")
      .add("s3:authType", presigned_at ? "REST-QUERY-STRING" : "REST-HEADER")
      .add("s3:x-amz-content-sha256", payload.empty() ? std::string(kUnsignedPayload) : payload);
  if (presigned_at)
    out.add("s3:signatureAge",
            std::to_string((access.signature_clock_now().seconds() - *presigned_at) * 1000));
  return out;
}

Result<void> RestCall::require_root(std::string_view of_path) const {
  if (caller.root) return {};
  return fail(Code::kDenied, "only the root key may do this here: {}", metadata::shown(of_path));
}

bool RestCall::is_admin(std::string_view action) const {
  return access.check_own(caller, action, "", facts()).has_value();
}

Result<void> RestCall::require_admin(std::string_view action) const {
  if (is_admin(action)) return {};
  return fail(Code::kDenied, "no policy of {} allows {}", caller.name, action);
}

Task<Result<void>> RestCall::answer(nlohmann::json body, http::Headers headers) {
  headers.set("content-type", "application/json");
  headers.set("cache-control", "no-store");
  // Ignore a failure to send, which only means that the client is gone.
  (void)co_await exchange.answer(
      {.status = 200, .headers = std::move(headers)},
      body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n');
  co_return Result<void>();
}

Result<void> RestCall::check_body_unsigned() const {
  if (payload.empty() || payload == kUnsignedPayload) return {};
  return fail(Code::kInvalid,
              "sign an upload with x-amz-content-sha256: UNSIGNED-PAYLOAD, or use a token");
}

Task<Result<std::string>> RestCall::read_body(size_t most) {
  std::string text;
  while (text.size() <= most) {
    CO_TRY(piece, co_await exchange.read(most));
    if (piece.empty()) co_return text;
    text += piece.text();
  }
  co_return fail(Code::kTooLarge, "the body has more than {} bytes", most);
}

Task<Result<nlohmann::json>> RestCall::read_json() {
  CO_TRY(text, co_await read_body(caller.anonymous() ? kLogInBytesMax : kJsonBytesMax));
  const bool as_signed = payload.empty() || payload == kUnsignedPayload ||
                         payload == s3::to_hex(s3::Digest::of(s3::Algorithm::kSha256, text));
  if (!as_signed)
    co_return fail(Code::kDenied, "the body does not match the signed x-amz-content-sha256");
  auto body = s3::read_json_object(text);
  if (!body)
    co_return fail(Code::kInvalid, "the body {}; /api/v1/openapi.json describes the body",
                   body.error());
  exchange.request().note->detail = audited_part(*body);
  if (!caller.anonymous()) CO_TRY_VOID(check_members(input, *body));
  co_return *std::move(body);
}

Result<std::string> text_of(const nlohmann::json& body, const char* name) {
  const auto found = body.find(name);
  if (found != body.end() && found->is_string()) return found->get<std::string>();
  return fail(Code::kInvalid, "the body must have the member \"{}\", a string", name);
}

Result<std::optional<uint64_t>> number_of(const nlohmann::json& body, const char* name,
                                          uint64_t most) {
  const auto found = body.find(name);
  if (found == body.end()) return std::nullopt;
  if (found->is_number_unsigned() && found->get<uint64_t>() <= most) return found->get<uint64_t>();
  return fail(Code::kInvalid, "\"{}\" must be a whole number from 0 to {}", name, most);
}

bool flag_of(const nlohmann::json& body, const char* name) {
  const auto found = body.find(name);
  return found != body.end() && found->is_boolean() && found->get<bool>();
}

}  // namespace dogfs::nodes
