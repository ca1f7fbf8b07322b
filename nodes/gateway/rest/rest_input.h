#pragma once
// RestInput: the names that a route of the REST API understands, and the checks that refuse the
// rest. A misspelt name must not turn a request into another: {"dry_run": true} would drain a
// server, and DELETE ...?version=1 would remove the latest version. Pure.

#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"
#include "core/http/percent.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

struct RestInput {
  std::string_view parameters;    // accepted query parameters, as in s3::KnownParameters
  std::string_view members = {};  // JSON body members: "path:string parents:boolean"
  std::string_view headers = {};  // accepted headers, as in s3::KnownParameters
};

// kUnsupported for a parameter, a condition or an x-amz-* header that the route does not
// understand; kInvalid for a partial PUT. Reads are not checked: they change nothing.
Result<void> check_request(const RestInput& known, const HttpRequest& request,
                           const http::Query& query);

// Removes the members that are null, which means absent. Then kUnsupported for a member that the
// route does not understand, and kInvalid for another type. Arrays and objects must hold
// strings.
Result<void> check_members(const RestInput& known, nlohmann::json& body);

}  // namespace dogfs::nodes
