#include "nodes/gateway/rest/rest_service.h"

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "core/namespace/api/path.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/routes.h"
#include "nodes/gateway/rest/sessions.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kApiRoot = "/api/v1/";
constexpr std::string_view kOpenApi =
#include "nodes/gateway/rest/openapi.json.inc"
    ;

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

Task<> answer_error(HttpExchange& exchange, Error error, int status) {
  exchange.request().note->error = code_name(error.code);
  if (exchange.answered()) co_return;  // the truncated response tells the client of the error
  const nlohmann::json body = {
      {"error", {{"code", code_name(error.code)}, {"message", error.message}}}};
  HttpResponse response{.status = status, .headers = {}};
  response.headers.add("content-type", "application/json");
  response.headers.add("cache-control", "no-store");
  if (status == 401) response.headers.add("www-authenticate", R"(Bearer realm="DogFS")");
  (void)co_await exchange.answer(
      std::move(response),
      body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n');
}

Result<void> refuse_route(RestCall& call, std::string_view path) {
  const std::string& method = call.exchange.request().method;
  const std::string allowed = rest::methods_at(path);
  if (allowed.empty())
    return fail(Code::kNotFound, "there is no route {} {}{}; /api/v1/openapi.json lists the routes",
                method, kApiRoot, path);
  call.error_status = 405;
  call.exchange.add_header("allow", allowed);
  return fail(Code::kUnsupported, "{}{} does not take {}; it takes {}", kApiRoot, path, method,
              allowed);
}

Task<Result<void>> dispatch(RestCall& call) {
  const HttpRequest& request = call.exchange.request();
  auto query = http::parse_query(request.query);
  const auto path = http::percent_decode(request.path.substr(kApiRoot.size()));
  if (!query || !path)
    co_return fail(Code::kInvalid, "the address has a % without two hexadecimal digits");
  call.query = *std::move(query);
  const rest::Route* const route = rest::find_route(request.method, *path);
  if (route != nullptr) {
    request.note->operation = route->path == "session"
                                  ? "rest:session"
                                  : fmt::format("rest:{} {}", request.method, route->path);
    if (route->actions == rest::kAnybody) co_return co_await route->handler(call);
  }
  CO_TRY_VOID(co_await rest::authenticate(call));
  if (route == nullptr) co_return refuse_route(call, *path);
  if (route->path.ends_with("/*")) call.path = path->substr(route->path.size() - 2);
  request.note->path = call.path;
  CO_TRY_VOID(check_request(route->input, request, call.query));
  call.input = route->input;
  call.actions = route->actions;
  for (const std::string_view action : rest::action_names(route->actions))
    if (action.starts_with("admin:")) CO_TRY_VOID(call.require_admin(action));
  co_return co_await route->handler(call);
}

}  // namespace

Task<Result<void>> rest::describe_api(RestCall& call) {
  CO_TRY_VOID(co_await call.exchange.reserve(kOpenApi.size()));
  HttpResponse response;
  response.headers.add("content-type", "application/json");
  response.headers.add("cache-control", "no-store");
  (void)co_await call.exchange.answer(std::move(response), std::string(kOpenApi));
  co_return Result<void>();
}

RestService::RestService(Env& env, Client& client, GroupAdmin& admin, ObjectStore& objects,
                         Access& access, IdentityProvider& provider, GatewayRecords& records,
                         const RestOptions& options)
    : env_(env),
      client_(client),
      admin_(admin),
      objects_(objects),
      access_(access),
      provider_(provider),
      records_(records),
      region_(options.region),
      cookie_name_(session_cookie(options.keys)) {}

bool RestService::serves(std::string_view path) { return path.starts_with(kApiRoot); }

Task<> RestService::serve(HttpExchange& exchange) {
  RestCall call{.env = env_,
                .client = client_,
                .admin = admin_,
                .objects = objects_,
                .access = access_,
                .provider = provider_,
                .records = records_,
                .exchange = exchange,
                .region = region_,
                .cookie_name = cookie_name_};
  exchange.add_header("vary", "Authorization, Cookie");
  const auto done = co_await dispatch(call);
  if (done) co_return;
  const HttpRequest& request = exchange.request();
  env_.log().debug("rest: {} {} is refused: {}", request.method, metadata::shown(request.path),
                   done.error());
  if (call.failed_login)
    co_await access_.failed_logins().add(exchange, *call.failed_login, done.error().message);
  co_await answer_error(exchange, done.error(),
                        call.error_status != 0 ? call.error_status : status_of(done.error().code));
}

}  // namespace dogfs::nodes
