#pragma once
// S3Call: one request to the S3 API, signed and taken apart, with what its handler needs to answer
// it. Lives as long as the request; one task at a time.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/env.h"
#include "core/http/percent.h"
#include "core/s3/error.h"
#include "core/s3/signature.h"
#include "core/s3/xml.h"
#include "nodes/client/client.h"
#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/auth/access_exchange.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

struct S3Call {
  Env& env;
  Client& client;
  HttpExchange& exchange;
  std::string region;
  http::Query query;
  std::string bucket;  // empty: the request is for the service
  std::string key;     // empty: for the bucket
  s3::Authorization authorization;
  std::string signing_key;  // of the request, for the chunks of its body
  Access* access = nullptr;
  Caller caller = {};
  std::string owner = {};  // id of whom answers name as the owner
  // Called with a body of XML that was read. An error is the request's.
  std::function<Task<s3::Result<>>(std::string xml)> on_xml = {};
  AccessExchange::Hook* before_answer = nullptr;

  const http::Headers& headers() const { return exchange.request().headers; }
  bool has(std::string_view parameter) const { return http::find(query, parameter).has_value(); }
  std::string parameter(std::string_view name) const {
    return std::string(http::find(query, name).value_or(""));
  }
  // A number from 0 to `most`; `otherwise` when it is absent.
  s3::Result<uint64_t> number(std::string_view parameter, uint64_t otherwise, uint64_t most) const;
  std::string bucket_path() const { return '/' + bucket; }

  // Whether the caller may do this with a key of the bucket ("": with the bucket), as of Access.
  Task<s3::Result<>> may(std::string action, std::string key);
  // The same for a version that the query does not name; "": the latest.
  Task<s3::Result<>> may(std::string action, std::string key, std::string version);

  // Of the version that the query names, or the latest.
  Task<s3::Result<metadata::Attributes>> attributes_of(std::string of_key);
  void write_owner(s3::XmlWriter& xml) const;

  // An answer that the client does not get is none of the handler's errors: nobody is left to tell.
  Task<s3::Result<>> answer(int status, http::Headers headers = {});
  Task<s3::Result<>> answer(s3::XmlWriter xml, int status = 200);
  Task<s3::Result<>> answer_document(std::string xml, int status = 200);
  // All of the request's body, which is XML, checked against its digests.
  Task<s3::Result<std::string>> read_xml();
};

// What the cluster refused, as S3 says it.
s3::Error translate(const Error& error);
template <class T>
s3::Result<T> translate(Result<T> result) {
  if (!result) return std::unexpected(translate(result.error()));
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(result);
}

Task<> answer_error(HttpExchange& exchange, s3::Error error);

}  // namespace dogfs::nodes
