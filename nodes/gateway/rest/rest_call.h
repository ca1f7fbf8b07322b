#pragma once
// RestCall: one request to the REST API, from somebody who is known, with what its handler needs to
// answer it. Lives as long as the request; one task at a time. Handlers answer by themselves, or
// return an error, which becomes the answer.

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
#include "nodes/gateway/rest/rest_input.h"

namespace dogfs::nodes {

class Monitoring;

struct RestCall {
  Env& env;
  Client& client;
  GroupAdmin& admin;
  Access& access;
  const Monitoring& monitoring;
  HttpExchange& exchange;
  std::string region;  // that presigned URLs are for
  http::Query query;
  std::string path = {};    // that the address names, for routes that end with "/*"
  Caller caller = {};       // who asks
  std::string secret = {};  // of its access key
  WebSession session = {};
  std::string payload = {};             // of a signed request: what it says of its body
  std::optional<RestInput> input = {};  // of the route; absent: any member is taken

  const http::Headers& headers() const { return exchange.request().headers; }
  std::string parameter(std::string_view name, std::string_view otherwise = "") const;
  bool flag(std::string_view name) const { return parameter(name) == "true"; }
  // kInvalid: it is none from 1 to `most`.
  Result<uint64_t> number(std::string_view name, uint64_t otherwise, uint64_t most) const;
  // An address that others reach this gateway by: "http://host:port".
  std::string origin() const { return exchange.request().origin(); }

  // Whether policies let the caller do this (an action of S3) with what is at a path: a bucket, or
  // an object below it. kDenied, kNotFound.
  Task<Result<void>> may(std::string action, std::string of,
                         std::optional<metadata::Attributes> version = {});
  // Whole trees, and what is no object of S3, are for the root key alone: policies speak of keys.
  Result<void> must_be_root(std::string_view for_what) const;
  // "admin:ServerInfo" and the like, which only policies of the caller can allow.
  bool is_admin(std::string_view action) const;
  Result<void> must_be_admin(std::string_view action) const;

  Task<Result<void>> answer(nlohmann::json body, http::Headers headers = {});
  // Bytes of files are not compared with a signed digest, so they must not claim one. kInvalid.
  Result<void> check_body_unsigned() const;
  // kTooLarge.
  Task<Result<std::string>> read_body(size_t most);
  // The body of the request, an object with the members that the route understands. kInvalid,
  // kTooLarge, kUnsupported.
  Task<Result<nlohmann::json>> read_json();
};

// A member of what read_json() gave. kInvalid: it is missing, or no text.
Result<std::string> text_of(const nlohmann::json& body, const char* name);
bool flag_of(const nlohmann::json& body, const char* name);

using RestHandler = Task<Result<void>> (*)(RestCall& call);

}  // namespace dogfs::nodes
