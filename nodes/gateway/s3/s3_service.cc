#include "nodes/gateway/s3/s3_service.h"

#include <algorithm>

#include "core/namespace/objects/key_path.h"
#include "core/namespace/path.h"
#include "core/s3/encryption.h"
#include "core/s3/policy_actions.h"
#include "core/s3/requests.h"
#include "core/s3/signature_v2.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/acl.h"
#include "nodes/gateway/s3/cors.h"
#include "nodes/gateway/s3/forms.h"
#include "nodes/gateway/s3/locks.h"
#include "nodes/gateway/s3/routes.h"

namespace dogfs::nodes {
using s3::ErrorCode;

constexpr size_t kSigningKeysMax = 256;

namespace {

// Who sends a form says in it who that is, and a browser that asks what it may send says nothing:
// their handlers look themselves.
bool names_nobody(const S3Call& call) {
  return s3api::is_form(call) || call.exchange.request().method == "OPTIONS";
}

// The object that a request copies from, of another bucket perhaps.
Task<s3::Result<>> check_copy_source(S3Call& call) {
  const std::string_view header = call.headers().get("x-amz-copy-source");
  std::string source =
      http::percent_decode(header.substr(0, header.rfind("?versionId="))).value_or("");
  if (source.starts_with('/')) source.erase(0, 1);
  const size_t slash = std::min(source.find('/'), source.size());
  if (slash == 0 || slash + 1 >= source.size()) co_return s3::Result<>();  // the handler refuses it
  if (source.starts_with('.'))
    co_return s3::refuse(ErrorCode::kNoSuchBucket, "The specified bucket does not exist");
  const size_t query = header.rfind("?versionId=");
  const std::string version(query == header.npos ? "" : header.substr(header.find('=', query) + 1));
  S3Call other = call;
  other.bucket = source.substr(0, slash);
  CO_TRY_VOID(co_await other.may(version.empty() ? "s3:GetObject" : "s3:GetObjectVersion",
                                 source.substr(slash + 1), version));
  co_return co_await s3api::check_expected_owner(other, "x-amz-source-expected-bucket-owner");
}

// One that may not be deleted is enough: then nothing is.
Task<s3::Result<>> check_deletions(S3Call& call, std::string xml) {
  CO_TRY(asked, s3::read_deletion(xml));
  for (const s3::DeletedKey& one : asked.keys)
    CO_TRY_VOID(co_await call.may(
        one.version.empty() ? "s3:DeleteObject" : "s3:DeleteObjectVersion", one.key, one.version));
  co_return s3::Result<>();
}

Task<s3::Result<>> authenticate_v2(S3Call& call, s3::SignedRequest request,
                                   s3::AuthorizationV2 authorization) {
  CO_TRY(holder, co_await call.access->find_key(authorization.access_key));
  const bool in_host = http::percent_decode(request.path) == '/' + call.key;
  CO_TRY_VOID(s3::verify_v2(request, authorization, in_host ? call.bucket : "", holder.secret,
                            call.env.wall_now().seconds()));
  call.caller = std::move(holder.caller);
  call.owner = call.caller.id;
  co_return s3::Result<>();
}

// SDKs put the checksum of an empty body into a presigned URL, whatever will be sent.
bool is_checksum_of_nothing(std::string_view name, std::string_view value) {
  if (!name.starts_with(kChecksumHeader)) return false;
  const auto algorithm = s3::parse_checksum_name(name.substr(kChecksumHeader.size()));
  return algorithm && value == s3::to_base64(s3::Digest::of(*algorithm, ""));
}

// A presigned URL may have headers in its query.
void take_headers_from_query(const S3Call& call, AccessExchange& gate) {
  for (const auto& [parameter, value] : call.query) {
    const std::string name = http::lower_case(parameter);
    if (http::is_token(name) && name.starts_with("x-amz-") &&
        !is_checksum_of_nothing(name, value) && !call.headers().has(name))
      gate.add_request_header(name, value);
  }
}

// Never the whole query: it may hold a signature.
void note_call(const S3Call& call) {
  const HttpRequest& request = call.exchange.request();
  RequestNote& note = *request.note;
  note.operation =
      s3::action_of(request.method, !call.bucket.empty(), !call.key.empty(), call.query);
  note.path = call.key.empty() ? call.bucket_path() : call.bucket_path() + '/' + call.key;
  note.detail = request.method;
  for (const std::string_view name : {"uploads", "uploadId", "partNumber", "versionId"})
    if (call.has(name)) note.detail += fmt::format(" {}={}", name, call.parameter(name));
  for (const std::string_view name : {"x-amz-copy-source", "x-amz-bypass-governance-retention"})
    if (const auto value = request.headers.find(name))
      note.detail += fmt::format(" {}={}", name, *value);
}

}  // namespace

S3Service::S3Service(Env& env, Client& client, S3Options options)
    : env_(env),
      client_(client),
      options_(std::move(options)),
      access_(env, client, options_.keys) {}

Task<> S3Service::serve(HttpExchange& exchange) {
  const auto done = co_await handle(exchange);
  if (done) co_return;
  const HttpRequest& request = exchange.request();
  env_.log().debug("s3: {} {} is refused with {}: {}", request.method,
                   metadata::shown(request.path), error_name(done.error().code),
                   done.error().message);
  co_await answer_error(exchange, done.error());
}

Task<s3::Result<>> S3Service::handle(HttpExchange& exchange) {
  AccessExchange gate(exchange, answer_error);
  S3Call call{.env = env_,
              .client = client_,
              .exchange = gate,
              .region = options_.region,
              .query = {},
              .bucket = {},
              .key = {},
              .authorization = {},
              .signing_key = {},
              .access = &access_,
              .before_answer = &gate.before_answer};
  CO_TRY_VOID(find_target(call));
  note_call(call);
  if (exchange.request().method != "OPTIONS") co_await s3api::add_cors_headers(call);
  // Version 2 signs them as headers, version 4 as a part of the query.
  if (call.has("AWSAccessKeyId") || call.headers().get("authorization").starts_with("AWS "))
    take_headers_from_query(call, gate);
  if (!names_nobody(call)) CO_TRY_VOID(co_await authenticate(call));
  take_headers_from_query(call, gate);
  exchange.request().note->user = call.caller.name;
  CO_TRY(handler, find_handler(call));
  if (!names_nobody(call)) CO_TRY_VOID(co_await authorize(call));
  CO_TRY_VOID(s3::check_no_encryption(exchange.request().method, call.headers()));
  co_return co_await handler(call);
}

s3::Result<> S3Service::find_target(S3Call& call) const {
  const HttpRequest& request = call.exchange.request();
  auto query = http::parse_query(request.query);
  const auto path = http::percent_decode(request.path);
  if (!query || !path)
    return s3::refuse(ErrorCode::kInvalidUri, "Couldn't parse the specified URI.");
  if (query->size() > http::kHeadersMax)
    return s3::refuse(ErrorCode::kInvalidUri, "The query has more than {} parameters.",
                      http::kHeadersMax);
  call.query = *std::move(query);
  std::string_view rest(*path);
  rest.remove_prefix(std::min<size_t>(1, rest.size()));
  const std::string_view host = request.headers.get("host");
  const std::string_view name = host.substr(0, host.find(':'));
  for (const std::string& domain : options_.domains)
    if (name.size() > domain.size() + 1 && name.ends_with('.' + domain))
      call.bucket = name.substr(0, name.size() - domain.size() - 1);
  if (call.bucket.empty()) {
    const size_t slash = std::min(rest.find('/'), rest.size());
    call.bucket = rest.substr(0, slash);
    rest.remove_prefix(std::min(slash + 1, rest.size()));
  }
  call.key = rest;
  if (call.bucket.empty()) return {};
  if (metadata::check_name(call.bucket) && !call.bucket.starts_with('.')) return {};
  return s3::refuse(ErrorCode::kInvalidBucketName, "The specified bucket is not valid.");
}

Task<s3::Result<>> S3Service::authenticate(S3Call& call) {
  const HttpRequest& request = call.exchange.request();
  const s3::SignedRequest is_signed{.method = request.method,
                                    .path = request.path,
                                    .query = request.query,
                                    .headers = request.headers};
  CO_TRY(old, s3::read_authorization_v2(is_signed));
  if (old) CO_TRY_VOID(co_await authenticate_v2(call, is_signed, *old));
  CO_TRY(authorization, old ? std::nullopt : s3::read_authorization(is_signed));
  if (!authorization) {
    const std::string_view payload = request.headers.get("x-amz-content-sha256");
    call.authorization.payload = payload.empty() ? "UNSIGNED-PAYLOAD" : payload;
    co_return s3::Result<>();
  }
  CO_TRY(holder, co_await access_.find_key(authorization->access_key));
  constexpr int64_t kSecond = 1'000'000'000;
  const std::pair name(holder.secret, authorization->scope.text());
  const auto known = signing_keys_.find(name);
  call.signing_key = known != signing_keys_.end()
                         ? known->second
                         : signing_key(holder.secret, authorization->scope);
  CO_TRY_VOID(
      verify(is_signed, *authorization, call.signing_key, env_.wall_now().nanoseconds / kSecond));
  if (signing_keys_.size() >= kSigningKeysMax) signing_keys_.clear();
  signing_keys_.try_emplace(name, call.signing_key);
  call.authorization = *std::move(authorization);
  call.caller = std::move(holder.caller);
  call.owner = call.caller.id;
  co_return s3::Result<>();
}

Task<s3::Result<>> S3Service::authorize(S3Call& call) {
  const std::string action = s3::action_of(call.exchange.request().method, !call.bucket.empty(),
                                           !call.key.empty(), call.query);
  const bool deletes = action == "s3:DeleteObject" && call.key.empty();
  if (deletes)
    call.on_xml = [&call](std::string xml) { return check_deletions(call, std::move(xml)); };
  else
    CO_TRY_VOID(co_await call.may(action, call.key));
  if (call.headers().has("x-amz-copy-source")) CO_TRY_VOID(co_await check_copy_source(call));
  CO_TRY_VOID(co_await s3api::check_expected_owner(call, "x-amz-expected-bucket-owner"));
  if (action.starts_with("s3:ListBucket") || action == "s3:ListMultipartUploadParts") {
    CO_TRY(bucket, co_await access_.bucket(call.bucket));
    call.owner = bucket.owner;
    CO_TRY_VOID(translate(co_await call.exchange.reserve(kListingMemory)));
  }
  CO_TRY_VOID(co_await s3api::authorize_lock_headers(call));
  if (action == "s3:PutObject")
    CO_TRY_VOID(co_await s3api::prepare_ownership(call, s3api::acl_headers(call.headers())));
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes
