#include "nodes/gateway/rest/rest_call.h"

#include <charconv>

#include <nlohmann/json.hpp>

#include "core/namespace/objects/key_path.h"
#include "core/namespace/path.h"
#include "core/s3/digest.h"
#include "core/s3/json_reader.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kJsonBytesMax = 512 * limits::kKiB;  // the tags of 10,000 parts
constexpr size_t kLogInBytesMax = 4 * limits::kKiB;   // anybody may send it
constexpr std::string_view kUnsignedPayload = "UNSIGNED-PAYLOAD";

Task<s3::Result<metadata::Attributes>> given_attributes(metadata::Attributes attributes) {
  co_return attributes;
}

// What a body asks for, without its secrets.
std::string audited_part(const nlohmann::json& body) {
  auto out = nlohmann::json::object();
  for (const char* name :
       {"from", "to", "name", "user", "servers", "plan", "policies", "disabled", "version",
        "access_key", "bytes", "entries", "enabled", "seconds", "path"})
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

Task<Result<void>> RestCall::may(std::string action, std::string of,
                                 std::optional<metadata::Attributes> version) {
  if (std::string& noted = exchange.request().note->path; noted.empty()) noted = of;
  if (caller.root) co_return Result<void>();
  CO_TRY(names, metadata::parse_path(of));
  for (const std::string_view name : names)
    if (name.starts_with(s3::kReservedName)) co_return must_be_root(of);
  if (!names.empty() && names.front().starts_with('.')) co_return must_be_root(of);
  AccessQuestion question{
      .action = action, .bucket = {}, .key = {}, .request = &exchange.request()};
  if (version) question.find = [&version] { return given_attributes(*version); };
  if (!names.empty()) {
    question.bucket = names.front();
    if (names.size() > 1) question.key = of.substr(names.front().size() + 2);
  }
  if (action == "s3:ListBucket") {  // of a directory: conditions speak of the prefix
    question.query = {{"prefix", question.key.empty() ? "" : question.key + '/'}};
    question.key.clear();
  }
  if (action == "s3:DeleteObject" && question.key.empty()) question.action = "s3:DeleteBucket";
  const auto allowed = co_await access.check(caller, std::move(question));
  if (allowed) co_return Result<void>();
  if (allowed.error().code != s3::ErrorCode::kAccessDenied)
    co_return fail(Code::kNotFound, "there is no {}", metadata::shown(of));
  co_return fail(Code::kDenied, "no access policy lets {} do this with {}: {}", caller.name,
                 metadata::shown(of), action);
}

Result<void> RestCall::must_be_root(std::string_view for_what) const {
  if (caller.root) return {};
  return fail(Code::kDenied, "only the root key may do this here: {}", metadata::shown(for_what));
}

bool RestCall::is_admin(std::string_view action) const {
  return access.allowed_by_own_policies(
      caller,
      {.action = std::string(action), .bucket = {}, .key = {}, .request = &exchange.request()});
}

Result<void> RestCall::must_be_admin(std::string_view action) const {
  if (is_admin(action)) return {};
  return fail(Code::kDenied, "no policy of {} allows {}", caller.name, action);
}

Task<Result<void>> RestCall::answer(nlohmann::json body, http::Headers headers) {
  headers.set("content-type", "application/json");
  headers.set("cache-control", "no-store");
  // Who went away misses it, and nobody is left to tell.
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
  if (input) CO_TRY_VOID(check_members(*input, *body));
  co_return *std::move(body);
}

Result<std::string> text_of(const nlohmann::json& body, const char* name) {
  const auto found = body.find(name);
  if (found != body.end() && found->is_string()) return found->get<std::string>();
  return fail(Code::kInvalid, "the body must have the member \"{}\", a string", name);
}

bool flag_of(const nlohmann::json& body, const char* name) {
  const auto found = body.find(name);
  return found != body.end() && found->is_boolean() && found->get<bool>();
}

}  // namespace dogfs::nodes
