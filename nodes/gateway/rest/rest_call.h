#pragma once
// RestCall: one request to the REST API, with all that its handler needs to answer. Lives as long
// as the request; one task at a time. A handler answers by itself, or returns an error, which
// becomes the answer.

#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "core/http/percent.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/auth/session.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/gateway/rest/gateway_records.h"
#include "nodes/gateway/rest/rest_input.h"

namespace dogfs::nodes {

class IdentityProvider;

struct RestCall {
  Env& env;
  Client& client;
  GroupAdmin& admin;
  ObjectStore& objects;
  Access& access;
  IdentityProvider& provider;
  GatewayRecords& records;
  HttpExchange& exchange;
  std::string region;       // the S3 region for presigned URLs
  std::string cookie_name;  // the name of the session cookie
  http::Query query = {};
  std::string path = {};  // the part of the URL that a route's trailing "/*" matches
  Caller caller = {};
  std::string secret = {};  // the secret of the caller's access key
  WebSession session = {};
  std::string payload = {};                  // x-amz-content-sha256 of a signed request
  std::optional<int64_t> presigned_at = {};  // in seconds since 1970
  std::string_view actions = {};             // the policy actions that the route names
  RestInput input = {};  // the parameters, members and headers that the route accepts
  int error_status = 0;  // if set: instead of the status that an error's code implies
  std::optional<LoginMethod> failed_login = {};  // the error is about wrong credentials

  const http::Headers& headers() const { return exchange.request().headers; }
  std::string parameter(std::string_view name, std::string_view otherwise = "") const;
  bool flag(std::string_view name) const { return parameter(name) == "true"; }
  // kInvalid: the parameter is not a number from 1 to `most`.
  Result<uint64_t> number(std::string_view name, uint64_t otherwise, uint64_t most) const;
  // The address by which the client reached this gateway: "http://host:port".
  std::string origin() const { return exchange.request().origin(); }
  int64_t now() const;  // in seconds since 1970
  // The condition keys that every request supplies. A session counts as a signature of version 4.
  AccessFacts facts() const;

  // Returns kDenied unless the caller is the root key. Policies cover no path outside buckets.
  Result<void> require_root(std::string_view of_path) const;
  // Whether the caller's own policies allow an admin action, such as "admin:ServerInfo".
  bool is_admin(std::string_view action) const;
  Result<void> require_admin(std::string_view action) const;

  Task<Result<void>> answer(nlohmann::json body, http::Headers headers = {});
  // Returns kInvalid if the request signs a digest of its body, which file uploads do not verify.
  Result<void> check_body_unsigned() const;
  // Reads the whole body. Returns kTooLarge if it exceeds `most` bytes.
  Task<Result<std::string>> read_body(size_t most);
  // The body of the request, an object with the members that the route understands. kInvalid,
  // kTooLarge, kUnsupported.
  Task<Result<nlohmann::json>> read_json();
};

// A member of the body that read_json() gave. kInvalid: it is missing, or not a string.
Result<std::string> text_of(const nlohmann::json& body, const char* name);
bool flag_of(const nlohmann::json& body, const char* name);
// Returns nothing if the member is missing. kInvalid: it is not an integer from 0 to `most`.
Result<std::optional<uint64_t>> number_of(const nlohmann::json& body, const char* name,
                                          uint64_t most);

using RestHandler = Task<Result<void>> (*)(RestCall& call);

}  // namespace dogfs::nodes
