#pragma once
// The table of the REST API's routes. A new route needs its handler, a row in routes.cc, and an
// operation in openapi.json. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

// In place of actions: the route needs no login.
inline constexpr std::string_view kAnybody = "anybody";

struct Route {
  std::string_view method;
  std::string_view path;  // behind /api/v1/; with "/*" at its end also all paths below
  RestHandler handler;
  // With spaces between them. The service demands each "admin:" action. The handler asks for the
  // "s3:" actions where it knows bucket and key, and is refused any that is not named here.
  // When a request names a version, the action for versions counts instead (auth/access.h).
  std::string_view actions = {};
  RestInput input = {};  // of routes that write
};

// HEAD takes the route of GET. Null: there is none.
const Route* find_route(std::string_view method, std::string_view path);
// For the header Allow: "GET, HEAD, PUT". Empty: no route has this path.
std::string methods_at(std::string_view path);
std::vector<std::string_view> action_names(std::string_view actions);
// The "admin:" actions of all routes.
std::vector<std::string_view> all_admin_actions();

}  // namespace dogfs::nodes::rest
