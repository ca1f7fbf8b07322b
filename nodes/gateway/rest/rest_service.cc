#include "nodes/gateway/rest/rest_service.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "core/http/date.h"
#include "core/namespace/path.h"
#include "core/s3/signature.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kRoot = "/api/v1/";
constexpr std::string_view kBearer = "Bearer ";
// No form of another site can send it.
constexpr std::string_view kConsoleHeader = "x-dogfs-console";
constexpr std::string_view kOpenApi =
#include "nodes/gateway/rest/openapi.json.inc"
    ;

struct RestRoute {
  std::string_view method;
  std::string_view path;  // behind kRoot; with "/*" at its end: also all below it
  RestHandler handler;
  RestInput input = {};  // of routes that write
};
// clang-format off
constexpr std::array kRestRoutes = {
    RestRoute{"GET", "files/*", rest::read_file},
    RestRoute{"HEAD", "files/*", rest::read_file},
    RestRoute{"PUT", "files/*", rest::store_file, {"", "", "if-none-match=*"}},
    RestRoute{"DELETE", "files/*", rest::remove_path,
              {"recursive=true recursive=false forever=true forever=false"}},
    RestRoute{"GET", "stat", rest::stat_path},
    RestRoute{"GET", "list", rest::list_directory},
    RestRoute{"POST", "directories", rest::make_directory, {"", "path:string parents:boolean"}},
    RestRoute{"POST", "move", rest::move_path, {"", "from:string to:string replace:boolean"}},
    RestRoute{"POST", "copy", rest::copy_file, {"", "from:string to:string replace:boolean"}},
    RestRoute{"POST", "share", rest::share_file, {"", "path:string seconds:number"}},
    RestRoute{"GET", "shards", rest::find_file_shards},
    RestRoute{"GET", "trash", rest::list_trash},
    RestRoute{"POST", "trash/restore", rest::restore_path, {"", "path:string to:string"}},
    RestRoute{"GET", "status", rest::cluster_status},
    RestRoute{"GET", "servers", rest::list_servers},
    RestRoute{"GET", "group", rest::show_group},
    RestRoute{"POST", "drain", rest::drain_servers, {"", "servers:array plan:boolean"}},
    RestRoute{"POST", "drain/cancel", rest::keep_servers, {"", "servers:array"}},
    RestRoute{"GET", "users", rest::list_users},
    RestRoute{"POST", "users", rest::add_user, {"", "name:string policies:array"}},
    RestRoute{"PUT", "users/*", rest::change_user, {"", "policies:array disabled:boolean"}},
    RestRoute{"DELETE", "users/*", rest::remove_user},
    RestRoute{"POST", "keys", rest::add_key, {"", "user:string"}},
    RestRoute{"DELETE", "keys/*", rest::remove_key},
    RestRoute{"POST", "append/*", rest::append_record},
    RestRoute{"PUT", "quota", rest::set_quota, {"", "path:string bytes:number entries:number"}},
    RestRoute{"GET", "versions", rest::list_versions},
    RestRoute{"POST", "versions/restore", rest::restore_version,
              {"", "path:string version:string"}},
    RestRoute{"PUT", "versioning", rest::set_versioning, {"", "path:string enabled:boolean"}},
    RestRoute{"POST", "uploads", rest::begin_upload, {"path type"}},
    RestRoute{"GET", "uploads", rest::show_upload},
    RestRoute{"PUT", "uploads", rest::store_upload_part, {"path upload part"}},
    RestRoute{"POST", "uploads/complete", rest::complete_upload,
              {"path upload", "etags:array replace:boolean"}},
    RestRoute{"DELETE", "uploads", rest::abort_upload, {"path upload"}},
    RestRoute{"GET", "traffic", rest::show_traffic},
    RestRoute{"GET", "policies", rest::list_policies},
    RestRoute{"PUT", "policies/*", rest::store_policy, {"", "text:string replace:boolean"}},
    RestRoute{"DELETE", "policies/*", rest::remove_policy},
};
// clang-format on

bool leads_to(const RestRoute& route, std::string_view path) {
  if (!route.path.ends_with("/*")) return path == route.path;
  return path.starts_with(route.path.substr(0, route.path.size() - 1));
}

int status_of(Code code) {
  switch (code) {
    case Code::kClosed:
    case Code::kInvalid: return 400;
    case Code::kNotFound: return 404;
    case Code::kExists:
    case Code::kPrecondition: return 409;
    case Code::kDenied: return 403;
    case Code::kTooLarge: return 413;
    case Code::kNoSpace: return 507;
    case Code::kUnsupported: return 501;
    case Code::kUnavailable:
    case Code::kNotLeader: return 503;
    case Code::kDeadline: return 504;
    default: return 500;
  }
}

Task<> tell_error(HttpExchange& exchange, Error error, int status) {
  exchange.request().note->error = code_name(error.code);
  if (exchange.answered()) co_return;  // it broke off, which tells as much
  const nlohmann::json body = {
      {"error", {{"code", code_name(error.code)}, {"message", error.message}}}};
  HttpResponse response{.status = status, .headers = {}};
  response.headers.add("content-type", "application/json");
  response.headers.add("cache-control", "no-store");
  (void)co_await exchange.answer(
      std::move(response),
      body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n');
}

nlohmann::json session_json(const RestCall& call) {
  return {{"access_key", call.session.access_key},
          {"name", call.caller.name},
          {"admin", call.is_admin("admin:ServerInfo")},
          {"ends", http::iso_date(call.session.ends)}};
}

}  // namespace

RestService::RestService(Env& env, Client& client, GroupAdmin& admin, Access& access,
                         const Monitoring& monitoring, const S3Options& options)
    : env_(env),
      client_(client),
      admin_(admin),
      access_(access),
      monitoring_(monitoring),
      region_(options.region),
      cookie_(session_cookie(options.keys)) {}

bool RestService::serves(std::string_view path) { return path.starts_with(kRoot); }

int64_t RestService::now() const { return env_.wall_now().nanoseconds / 1'000'000'000; }

Task<> RestService::serve(HttpExchange& exchange) {
  const auto done = co_await handle(exchange);
  if (done) co_return;
  const HttpRequest& request = exchange.request();
  env_.log().debug("rest: {} {} is refused: {}", request.method, metadata::shown(request.path),
                   done.error());
  co_await tell_error(exchange, done.error(), status_of(done.error().code));
}

Task<Result<void>> RestService::handle(HttpExchange& exchange) {
  const HttpRequest& request = exchange.request();
  auto query = http::parse_query(request.query);
  const auto decoded = http::percent_decode(request.path.substr(kRoot.size()));
  if (!query || !decoded)
    co_return fail(Code::kInvalid, "the address has a % without two hexadecimal digits");
  const std::string& path = *decoded;
  RestCall call{.env = env_,
                .client = client_,
                .admin = admin_,
                .access = access_,
                .monitoring = monitoring_,
                .exchange = exchange,
                .region = region_,
                .query = *std::move(query)};
  const auto* const route = std::ranges::find_if(kRestRoutes, [&](const RestRoute& r) {
    return r.method == request.method && leads_to(r, path);
  });
  if (route != kRestRoutes.end())
    request.note->operation = fmt::format("rest:{} {}", route->method, route->path);
  if (path == "session") request.note->operation = "rest:session";
  if (path == "openapi.json") co_return co_await call.answer(nlohmann::json::parse(kOpenApi));
  if (path == "session" && request.method == "POST") co_return co_await log_in(call);
  if (const auto known = co_await authenticate(call); !known) {
    co_await tell_error(exchange, known.error(), 401);
    co_return Result<void>();
  }
  request.note->user = call.caller.name;
  if (path == "session" && request.method == "DELETE") co_return co_await log_out(call);
  if (path == "session" && request.method == "GET")
    co_return co_await call.answer(session_json(call));
  if (route == kRestRoutes.end())
    co_return fail(Code::kNotFound,
                   "there is no route {} {}{}; /api/v1/openapi.json lists the routes",
                   request.method, kRoot, path);
  if (route->path.ends_with("/*")) call.path = path.substr(route->path.size() - 2);
  request.note->path = call.path;
  CO_TRY_VOID(check_request(route->input, request, call.query));
  call.input = route->input;
  co_return co_await route->handler(call);
}

// A browser gets a cookie that no script can read, a program the token itself.
Task<Result<void>> RestService::log_in(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(access_key, text_of(body, "access_key"));
  CO_TRY(secret, text_of(body, "secret_key"));
  auto caller = co_await access_.log_in(access_key, secret);
  if (!caller) {
    co_await tell_error(call.exchange,
                        {Code::kDenied, "the access key is unknown, or the secret key is wrong"},
                        401);
    co_return Result<void>();
  }
  call.caller = *std::move(caller);
  call.exchange.request().note->user = call.caller.name;
  call.session = begin_session(access_key, now());
  const std::string token = session_token(call.session, secret);
  nlohmann::json answer = session_json(call);
  if (!call.headers().has(kConsoleHeader)) {
    answer["token"] = token;
    co_return co_await call.answer(std::move(answer));
  }
  co_return co_await call.answer(std::move(answer),
                                 cookie_headers(call, token, call.session.ends - now()));
}

Task<Result<void>> RestService::log_out(RestCall& call) {
  co_return co_await call.answer(nlohmann::json::object(), cookie_headers(call, "", 0));
}

http::Headers RestService::cookie_headers(const RestCall& call, std::string_view token,
                                          int64_t seconds) const {
  http::Headers headers;
  headers.add("set-cookie",
              fmt::format("{}={}; Path=/api/v1; Max-Age={}; HttpOnly; SameSite=Strict{}", cookie_,
                          token, seconds, call.origin().starts_with("https:") ? "; Secure" : ""));
  return headers;
}

std::string RestService::cookie_of(const RestCall& call) const {
  for (std::string_view rest = call.headers().get("cookie"); !rest.empty();) {
    const size_t end = std::min(rest.find(';'), rest.size());
    const std::string_view one = http::trimmed(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    const size_t equals = std::min(one.find('='), one.size());
    if (one.substr(0, equals) == cookie_ && equals < one.size())
      return std::string(one.substr(equals + 1));
  }
  return {};
}

Task<Result<void>> RestService::authenticate(RestCall& call) {
  const std::string_view authorization = call.headers().get("authorization");
  if (authorization.starts_with(kBearer))
    co_return co_await check_token(
        call, std::string(http::trimmed(authorization.substr(kBearer.size()))));
  std::string token = cookie_of(call);
  if (token.empty() || !authorization.empty()) co_return co_await check_signature(call);
  const std::string& method = call.exchange.request().method;
  if (method != "GET" && method != "HEAD" && !call.headers().has(kConsoleHeader))
    co_return fail(Code::kDenied,
                   "a request with a cookie changes something only if it has the header "
                   "X-Dogfs-Console; programs use a token or a signature");
  co_return co_await check_token(call, std::move(token));
}

// A key that was removed opens nothing any more.
Task<Result<void>> RestService::check_token(RestCall& call, std::string token) {
  CO_TRY(session, read_session(token));
  auto holder = co_await access_.find_key(session.access_key);
  if (!holder) co_return fail(Code::kDenied, "{}", holder.error().message);
  CO_TRY_VOID(check_session(token, holder->secret, now()));
  call.session = std::move(session);
  call.caller = std::move(holder->caller);
  call.secret = std::move(holder->secret);
  co_return Result<void>();
}

Task<Result<void>> RestService::check_signature(RestCall& call) {
  const HttpRequest& request = call.exchange.request();
  const s3::SignedRequest is_signed{.method = request.method,
                                    .path = request.path,
                                    .query = request.query,
                                    .headers = request.headers};
  const auto authorization = s3::read_authorization(is_signed);
  if (!authorization) co_return fail(Code::kDenied, "{}", authorization.error().message);
  if (!*authorization) co_return fail(Code::kDenied, "log in first: POST /api/v1/session");
  auto holder = co_await access_.find_key((*authorization)->access_key);
  if (!holder) co_return fail(Code::kDenied, "{}", holder.error().message);
  const std::string key = signing_key(holder->secret, (*authorization)->scope);
  if (const auto checked = verify(is_signed, **authorization, key, now()); !checked)
    co_return fail(Code::kDenied, "{}", checked.error().message);
  call.session = {.access_key = (*authorization)->access_key, .ends = now()};
  call.payload = (*authorization)->payload;
  call.caller = std::move(holder->caller);
  call.secret = std::move(holder->secret);
  co_return Result<void>();
}

}  // namespace dogfs::nodes
