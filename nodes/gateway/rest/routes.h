#pragma once
// The table of the REST API's routes. A new route needs its handler, a row in routes.cc, and an
// operation in openapi.json. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

// A value of Route::actions for routes that need no login.
inline constexpr std::string_view kAnybody = "anybody";

struct Route {
  std::string_view method;
  std::string_view path;  // relative to /api/v1/; a trailing "/*" matches all paths below
  RestHandler handler;
  // The route's policy actions, separated by spaces. The service demands each "admin:" action. The
  // handler asks for the "s3:" actions where it knows bucket and key, and is refused any that is
  // not named here. When a request names a version, the action for versions counts instead
  // (auth/access.h).
  std::string_view actions = {};
  RestInput input = {};  // the accepted input; checked only for routes that write
};

// Returns null if no route matches. HEAD uses the route of GET.
const Route* find_route(std::string_view method, std::string_view path);
// For the header Allow: "GET, HEAD, PUT". Empty: no route has this path.
std::string methods_at(std::string_view path);
std::vector<std::string_view> action_names(std::string_view actions);
// The "admin:" actions of all routes.
std::vector<std::string_view> all_admin_actions();

}  // namespace dogfs::nodes::rest
