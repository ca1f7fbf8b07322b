#include "nodes/gateway/rest/sessions.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/s3/signature.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

constexpr std::string_view kBearer = "bearer ";
// No form of another site can send it.
constexpr std::string_view kConsoleHeader = "x-dogfs-console";

nlohmann::json session_json(const RestCall& call) {
  return {{"access_key", call.session.access_key},
          {"name", call.caller.name},
          {"admin", call.is_admin("admin:ServerInfo")},
          {"ends", http::iso_date(call.session.ends)}};
}

http::Headers cookie_headers(const RestCall& call, std::string_view token, int64_t seconds) {
  http::Headers headers;
  headers.add(
      "set-cookie",
      fmt::format("{}={}; Path=/api/v1; Max-Age={}; HttpOnly; SameSite=Strict{}", call.cookie_name,
                  token, seconds, call.origin().starts_with("https:") ? "; Secure" : ""));
  return headers;
}

std::string token_in_cookie(const RestCall& call) {
  for (std::string_view left = call.headers().get("cookie"); !left.empty();) {
    const size_t end = std::min(left.find(';'), left.size());
    const std::string_view cookie = http::trimmed(left.substr(0, end));
    left.remove_prefix(std::min(end + 1, left.size()));
    const size_t equals = std::min(cookie.find('='), cookie.size());
    if (cookie.substr(0, equals) == call.cookie_name && equals < cookie.size())
      return std::string(cookie.substr(equals + 1));
  }
  return {};
}

// A key that was removed opens nothing any more.
Task<Result<void>> check_token(RestCall& call, std::string token) {
  CO_TRY(session, read_session(token));
  CO_TRY(holder, from_s3(co_await call.access.find_key(session.access_key)));
  CO_TRY_VOID(check_session(token, holder.secret, call.now()));
  call.session = std::move(session);
  call.caller = std::move(holder.caller);
  call.secret = std::move(holder.secret);
  co_return Result<void>();
}

Task<Result<void>> check_signature(RestCall& call) {
  const HttpRequest& request = call.exchange.request();
  const s3::SignedRequest signed_request{.method = request.method,
                                         .path = request.path,
                                         .query = request.query,
                                         .headers = request.headers};
  const auto read = s3::read_authorization(signed_request);
  if (!read) co_return fail(Code::kDenied, "{}", read.error().message);
  if (!*read) co_return fail(Code::kDenied, "log in first: POST /api/v1/session");
  const s3::Authorization& authorization = **read;
  CO_TRY(holder, from_s3(co_await call.access.find_key(authorization.access_key)));
  const std::string key = signing_key(holder.secret, authorization.scope);
  if (const auto checked = verify(signed_request, authorization, key, call.now()); !checked)
    co_return fail(Code::kDenied, "{}", checked.error().message);
  call.session = {.access_key = authorization.access_key, .ends = call.now()};
  call.payload = authorization.payload;
  if (authorization.expires) call.presigned_at = http::parse_compact_date(authorization.time);
  call.caller = std::move(holder.caller);
  call.secret = std::move(holder.secret);
  co_return Result<void>();
}

Task<Result<void>> find_caller(RestCall& call) {
  const std::string_view authorization = call.headers().get("authorization");
  if (http::lower_case(authorization.substr(0, kBearer.size())) == kBearer)
    co_return co_await check_token(
        call, std::string(http::trimmed(authorization.substr(kBearer.size()))));
  std::string token = token_in_cookie(call);
  if (token.empty() || !authorization.empty()) co_return co_await check_signature(call);
  const std::string& method = call.exchange.request().method;
  if (method != "GET" && method != "HEAD" && !call.headers().has(kConsoleHeader))
    co_return fail(Code::kDenied,
                   "a request with a cookie changes something only if it has the header "
                   "X-Dogfs-Console; programs use a token or a signature");
  co_return co_await check_token(call, std::move(token));
}

}  // namespace

Task<Result<void>> authenticate(RestCall& call) {
  auto found = co_await find_caller(call);
  if (found)
    call.exchange.request().note->user = call.caller.name;
  else if (found.error().is(Code::kDenied))
    call.error_status = 401;
  co_return found;
}

// A browser gets a cookie that no script can read, a program the token itself.
Task<Result<void>> log_in(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(access_key, text_of(body, "access_key"));
  CO_TRY(secret, text_of(body, "secret_key"));
  auto caller = from_s3(co_await call.access.log_in(access_key, secret));
  if (!caller && !caller.error().is(Code::kDenied)) co_return fail(caller.error());
  if (!caller) {
    call.error_status = 401;
    co_return fail(Code::kDenied, "the access key is unknown, or the secret key is wrong");
  }
  call.caller = *std::move(caller);
  call.exchange.request().note->user = call.caller.name;
  call.session = begin_session(access_key, call.now());
  const std::string token = session_token(call.session, secret);
  nlohmann::json answer = session_json(call);
  if (!call.headers().has(kConsoleHeader)) {
    answer["token"] = token;
    co_return co_await call.answer(std::move(answer));
  }
  co_return co_await call.answer(std::move(answer),
                                 cookie_headers(call, token, call.session.ends - call.now()));
}

Task<Result<void>> show_session(RestCall& call) { return call.answer(session_json(call)); }

Task<Result<void>> log_out(RestCall& call) {
  return call.answer(nlohmann::json::object(), cookie_headers(call, "", 0));
}

}  // namespace dogfs::nodes::rest
