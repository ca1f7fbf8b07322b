#include "nodes/gateway/rest/sessions.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/oidc/encoding.h"
#include "core/s3/signature.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/routes.h"
#include "nodes/gateway/sso/identity_provider.h"

namespace dogfs::nodes::rest {
namespace {

constexpr std::string_view kBearer = "bearer ";
// Guards against CSRF: no form of another site can send this header.
constexpr std::string_view kConsoleHeader = "x-dogfs-console";
constexpr int64_t kSsoLoginSeconds = 900;
constexpr size_t kCookieBytesMax = 4000;  // browsers drop longer cookies

// The admin actions that the caller may do, so that the console can show only those buttons.
std::vector<std::string_view> admin_actions(const RestCall& call) {
  std::vector<std::string_view> held = all_admin_actions();
  std::erase_if(held, [&](std::string_view action) { return !call.is_admin(action); });
  return held;
}

nlohmann::json session_json(const RestCall& call) {
  return {{"access_key", call.session.access_key},      {"name", call.caller.name},
          {"admin", call.is_admin("admin:ServerInfo")}, {"root", call.caller.root},
          {"admin_actions", admin_actions(call)},       {"temporary", call.caller.temporary()},
          {"ends", http::iso_date(call.session.ends)}};
}

bool is_https(const RestCall& call) { return call.origin().starts_with("https:"); }

// With __Host-, browsers let neither another host of the domain nor plain HTTP plant a login.
std::string console_cookie(const RestCall& call) {
  return fmt::format("{}{}", is_https(call) ? "__Host-" : "", call.cookie_name);
}

std::string login_cookie(const RestCall& call) { return console_cookie(call) + "-sso"; }

http::Headers cookie_headers(const RestCall& call, std::string_view name, std::string_view value,
                             int64_t seconds) {
  http::Headers headers;
  headers.add("set-cookie", fmt::format("{}={}; Path={}; Max-Age={}; HttpOnly; SameSite=Strict{}",
                                        name, value, name.starts_with("__Host-") ? "/" : "/api/v1",
                                        seconds, is_https(call) ? "; Secure" : ""));
  return headers;
}

// Returns "" if the cookie occurs twice: a page on a bucket's host has then planted one of them.
std::string cookie_value(const RestCall& call, std::string_view name) {
  std::vector<std::string_view> values;
  for (std::string_view left = call.headers().get("cookie"); !left.empty();) {
    const size_t end = std::min(left.find(';'), left.size());
    const std::string_view cookie = http::trimmed(left.substr(0, end));
    left.remove_prefix(std::min(end + 1, left.size()));
    const size_t equals = std::min(cookie.find('='), cookie.size());
    if (cookie.substr(0, equals) == name && equals < cookie.size())
      values.push_back(cookie.substr(equals + 1));
  }
  return values.size() == 1 ? std::string(values.front()) : std::string();
}

template <class T>
Result<T> count_if_login_failed(RestCall& call, s3::Result<T> result) {
  if (!result && is_failed_login(result.error())) call.failed_login = LoginMethod::kRest;
  return from_s3(std::move(result));
}

// The access key is looked up each time, so removing it ends its sessions.
Task<Result<void>> check_token(RestCall& call, std::string token) {
  CO_TRY(session, read_session(token));
  CO_TRY(holder, count_if_login_failed(call, co_await call.access.find_key(session.access_key,
                                                                           session.session_token)));
  const auto checked = check_session(token, holder.secret, call.now());
  if (!checked && session.ends > call.now()) call.failed_login = LoginMethod::kRest;
  CO_TRY_VOID(checked);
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
  const std::string token(authorization.expires ? call.parameter("X-Amz-Security-Token")
                                                : request.headers.get("x-amz-security-token"));
  CO_TRY(holder, count_if_login_failed(
                     call, co_await call.access.find_key(authorization.access_key, token)));
  const std::string key = signing_key(holder.secret, authorization.scope);
  CO_TRY_VOID(count_if_login_failed(call, verify(signed_request, authorization, key,
                                                 call.access.signature_clock_now().seconds())));
  call.session = {authorization.access_key, call.now(), holder.caller.temporary() ? token : ""};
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
  std::string token = cookie_value(call, console_cookie(call));
  if (token.empty() || !authorization.empty()) co_return co_await check_signature(call);
  // A bucket's host is the same site, so browsers send the cookie for its images and scripts, too.
  call.exchange.add_header("cross-origin-resource-policy", "same-origin");
  const std::string& method = call.exchange.request().method;
  if (method != "GET" && method != "HEAD" && !call.headers().has(kConsoleHeader))
    co_return fail(Code::kDenied,
                   "a request with a cookie changes something only if it has the header "
                   "X-Dogfs-Console; programs use a token or a signature");
  co_return co_await check_token(call, std::move(token));
}

// The provider sends the browser back to the console's page, which passes the answer on.
Result<IdentityProvider::Login> sso_login(const RestCall& call, std::string seed) {
  TRY_VOID(call.provider.check_configured());
  if (!call.headers().has(kConsoleHeader))
    return fail(Code::kInvalid,
                "this login needs the header X-Dogfs-Console; programs use "
                "AssumeRoleWithWebIdentity");
  return IdentityProvider::Login{std::move(seed), call.origin() + '/'};
}

Task<Result<oidc::TemporaryKey>> authenticate_sso_user(RestCall& call) {
  CO_TRY(login, sso_login(call, cookie_value(call, login_cookie(call))));
  CO_TRY(body, co_await call.read_json());
  const auto member = [&body](std::string_view name) { return oidc::text_member(body, name); };
  oidc::AuthorizationAnswer answer{member("state"), member("code"), member("iss"), member("error"),
                                   member("error_description")};
  CO_TRY(person, co_await call.provider.finish_login(std::move(login), std::move(answer)));
  TemporaryKeys& keys = call.access.temporary_keys();
  oidc::TemporaryKey key = keys.make(person, {.seconds = kSessionSecondsMax, .name = "console"});
  RequestNote& note = *call.exchange.request().note;
  note.user = key.name;
  note.detail = session_detail(person, key);
  CO_TRY(caller, from_s3(co_await keys.admit(person, key)));
  call.caller = std::move(caller);
  co_return key;
}

}  // namespace

Task<Result<void>> authenticate(RestCall& call) {
  auto found = co_await find_caller(call);
  if (found) call.access.note_use(call.caller, "rest");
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
    call.failed_login = LoginMethod::kRest;
    co_return fail(caller.error());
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
  co_return co_await call.answer(
      std::move(answer),
      cookie_headers(call, console_cookie(call), token, call.session.ends - call.now()));
}

Task<Result<void>> show_session(RestCall& call) { return call.answer(session_json(call)); }

Task<Result<void>> log_out(RestCall& call) {
  return call.answer(nlohmann::json::object(), cookie_headers(call, console_cookie(call), "", 0));
}

Task<Result<void>> show_sso(RestCall& call) {
  return call.answer({{"enabled", call.provider.check_configured().has_value()},
                      {"label", call.provider.options().label}});
}

Task<Result<void>> begin_sso_login(RestCall& call) {
  CO_TRY(login, sso_login(call, call.provider.make_seed()));
  CO_TRY(url, co_await call.provider.login_url(login));
  co_return co_await call.answer(
      {{"url", url}}, cookie_headers(call, login_cookie(call), login.seed, kSsoLoginSeconds));
}

// The browser never gets the temporary secret key, only a session that is signed with it.
Task<Result<void>> finish_sso_login(RestCall& call) {
  auto key = co_await authenticate_sso_user(call);
  if (!key && (key.error().is(Code::kDenied) || key.error().is(Code::kDeadline))) {
    key.error().code = Code::kDenied;
    call.error_status = 401;
    call.failed_login = LoginMethod::kSso;
  }
  CO_TRY_VOID(key);
  call.session = {key->access_key, key->ends, call.access.temporary_keys().token_of(*key)};
  const std::string token = session_token(call.session, key->secret);
  if (token.size() > kCookieBytesMax)
    co_return fail(Code::kTooLarge, "{} is in too many of the --oidc-groups for a cookie",
                   key->name);
  http::Headers headers = cookie_headers(call, console_cookie(call), token, key->ends - call.now());
  headers.add("set-cookie", cookie_headers(call, login_cookie(call), "", 0).get("set-cookie"));
  co_return co_await call.answer(session_json(call), std::move(headers));
}

}  // namespace dogfs::nodes::rest
