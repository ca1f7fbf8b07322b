#pragma once
// S3Call: one request to the S3 API, parsed once, with all that its handler needs to answer it.
// Lives as long as the request; one task at a time.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/env/env.h"
#include "core/http/percent.h"
#include "core/s3/address/virtual_host.h"
#include "core/s3/error.h"
#include "core/s3/signature.h"
#include "core/s3/xml.h"
#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes::s3api {

using Done = s3::Result<>;

struct Operation;

inline constexpr std::string_view kSignatureV2 = "AWS";
inline constexpr std::string_view kSignatureV4 = "AWS4-HMAC-SHA256";

// How a request was signed.
struct SignatureDetails {
  std::string_view version;              // the value of s3:signatureversion; empty if unsigned
  std::string_view place;                // the value of s3:authType
  std::optional<int64_t> time;           // signing time in seconds; absent for SigV2 URLs
  s3::Authorization authorization = {};  // SigV4 fields; `payload` is always set
  std::string key = {};                  // the signing key, for the chunks of the body
};

struct S3Call {
  Env& env;
  Client& client;
  ObjectStore& objects;
  Access& access;
  HttpExchange& exchange;
  std::string_view region;

  http::Query query = {};
  // Includes the x-amz-* parameters of a presigned URL. For a POST form, holds the form's fields.
  http::Headers headers = {};
  s3::VirtualHost host = {};
  const Operation* operation = nullptr;
  SignatureDetails signature = {};
  Caller caller = {};
  // The bucket, key and version. Each ObjectStore call with this request checks the permissions.
  ObjectRequest request = {};
  s3::Encryption source_encryption = {};  // the customer key for the source of a copy

  // Facts that the handler reads from headers or the body, before it first calls the store.
  Labels labels = {};         // the requested metadata, tags and lock
  std::string location = {};  // the location constraint of a new bucket

  const std::string& method() const { return exchange.request().method; }
  const std::string& bucket_name() const { return request.bucket_name; }
  const std::string& key() const { return request.key; }
  // Valid only after a call of the ObjectStore has succeeded.
  const Bucket& bucket() const { return *request.bucket; }
  std::string session_token() const { return std::string(headers.get("x-amz-security-token")); }
  int64_t now() const { return env.wall_now().seconds(); }

  bool has(std::string_view parameter) const { return http::find(query, parameter).has_value(); }
  std::string parameter(std::string_view name) const {
    return std::string(http::find(query, name).value_or(""));
  }
  // A parameter, or an x-amz-* header, from 0 to INT32_MAX; `otherwise` when it is absent.
  s3::Result<uint32_t> number(std::string_view name, uint32_t otherwise) const;
  bool header_is_true(std::string_view name) const;

  // Grows the request's memory reservation to `bytes`, or returns kServiceUnavailable.
  Task<Done> reserve(uint64_t bytes) const;

  // Adds a header to the answer, also if that becomes an error.
  void add_header(std::string_view name, std::string_view value) const {
    exchange.add_header(name, value);
  }
  // These succeed even if the client is gone, as nobody is left to tell.
  Task<Done> answer(int status, http::Headers answer_headers = {}) const;
  Task<Done> answer(s3::XmlWriter xml, int status = 200) const;
  Task<Done> answer_document(std::string text, std::string type = "application/xml",
                             int status = 200) const;
};

// Whether a directory of the root with this name is a bucket. New buckets have stricter rules.
bool names_bucket(std::string_view name);
// Refuses an id that no version can have, such as the empty id.
Done check_version_id(std::string_view id);

}  // namespace dogfs::nodes::s3api
