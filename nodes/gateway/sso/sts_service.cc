#include "nodes/gateway/sso/sts_service.h"

#include <algorithm>

#include "core/http/date.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/signature.h"
#include "core/s3/xml.h"
#include "nodes/access/decision.h"
#include "nodes/gateway/auth/key_sessions.h"
#include "nodes/gateway/objects/errors.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kStsBodyBytesMax = 32 * limits::kKiB;  // enough for a token and an encoded policy
constexpr std::string_view kStsNamespace = "https://sts.amazonaws.com/doc/2011-06-15/";

std::unexpected<StsError> bad_credential_error(int status, std::string_view code,
                                               std::string message) {
  return std::unexpected(StsError{status, code, std::move(message), true});
}

std::unexpected<StsError> token_refusal(const Error& error) {
  if (error.is(Code::kDenied))
    return bad_credential_error(400, "InvalidIdentityToken", error.message);
  if (error.is(Code::kDeadline))
    return bad_credential_error(400, "ExpiredTokenException", error.message);
  const bool outage = error.is(Code::kUnavailable);
  return std::unexpected(
      StsError{400, outage ? "IDPCommunicationError" : "InvalidIdentityToken", error.message});
}

StsError as_sts(const s3::Error& error) {
  using enum s3::ErrorCode;
  if (error.code == kInvalidAccessKeyId || error.code == kInvalidToken)
    return {403, "InvalidClientTokenId", error.message, true};
  return {error.code == kExpiredToken ? 403 : http_status(error.code), error_name(error.code),
          error.message, is_failed_login(error)};
}

template <class T>
StsResult<T> as_sts(s3::Result<T> result) {
  if (!result) return std::unexpected(as_sts(result.error()));
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(result);
}

Task<StsResult<std::string>> read_form(HttpExchange& exchange) {
  std::string text;
  while (exchange.request().length.value_or(text.size()) <= kStsBodyBytesMax) {
    const auto piece = co_await exchange.read(kStsBodyBytesMax);
    if (!piece && piece.error().is(Code::kUnavailable))
      co_return std::unexpected(StsError{503, "ServiceUnavailable", piece.error().message});
    if (!piece) co_return std::unexpected(StsError{400, "ValidationError", piece.error().message});
    if (piece->empty()) co_return text;
    text += piece->text();
  }
  co_return std::unexpected(StsError{
      400, "ValidationError", fmt::format("The body has more than {} bytes", kStsBodyBytesMax)});
}

std::string request_id(const HttpExchange& exchange) {
  return fmt::format("{:016X}", exchange.request().number);
}

// `write_result` fills the element that holds the result.
std::string sts_answer(const HttpExchange& exchange, std::string_view action, auto write_result) {
  auto xml = s3::XmlWriter::in_namespace(fmt::format("{}Response", action), kStsNamespace);
  {
    const auto result = xml.in(fmt::format("{}Result", action));
    write_result(xml);
  }
  {
    const auto metadata = xml.in("ResponseMetadata");
    xml.text("RequestId", request_id(exchange));
  }
  return std::move(xml).end();
}

std::string error_document(const HttpExchange& exchange, const StsError& error) {
  auto xml = s3::XmlWriter::in_namespace("ErrorResponse", kStsNamespace);
  {
    const auto inner = xml.in("Error");
    xml.text("Type", error.status < 500 ? "Sender" : "Receiver").text("Code", error.code);
    xml.text("Message", s3::xml_text(error.message));
  }
  xml.text("RequestId", request_id(exchange));
  return std::move(xml).end();
}

std::string session_arn(const Caller& caller, std::string_view session_name) {
  return fmt::format("arn:aws:sts:::assumed-role/{}/{}",
                     caller.uses_single_sign_on() ? "sso" : caller.name, session_name);
}

void write_role_user(s3::XmlWriter& xml, const Caller& caller, std::string_view session_name) {
  const auto user = xml.in("AssumedRoleUser");
  xml.text("Arn", session_arn(caller, session_name)).text("AssumedRoleId", caller.id);
}

void write_credentials(s3::XmlWriter& xml, const oidc::TemporaryKey& key, std::string_view token) {
  const auto credentials = xml.in("Credentials");
  xml.text("AccessKeyId", key.access_key).text("SecretAccessKey", key.secret);
  xml.text("SessionToken", token).text("Expiration", http::iso_date(key.ends));
}

std::string caller_identity(const HttpExchange& exchange, const Access::Holder& holder) {
  const Caller& caller = holder.caller;
  return sts_answer(exchange, "GetCallerIdentity", [&](s3::XmlWriter& xml) {
    xml.text("Arn", caller.uses_single_sign_on() ? session_arn(caller, holder.session_name)
                                                 : caller.arn());
    xml.text("UserId", caller.id).text("Account", caller.id);
  });
}

}  // namespace

// Tells STS from S3 at "/": S3 has no POST there, and its GET has no STS parameters.
bool StsService::serves(const HttpRequest& request) {
  if (request.path != "/") return false;
  if (request.method == "GET") {
    const auto query = http::parse_query(request.query);
    return query && http::find(*query, "Action") && http::find(*query, "Version");
  }
  return request.method == "POST" && (request.query.contains("Action=") ||
                                      http::lower_case(request.headers.get("content-type"))
                                          .starts_with("application/x-www-form-urlencoded"));
}

Task<> StsService::serve(HttpExchange& exchange) {
  RequestNote& note = *exchange.request().note;
  note.operation = "sts:Other";
  auto document = co_await handle(exchange);
  HttpResponse response;
  response.headers.add("content-type", "text/xml");
  response.headers.add("cache-control", "no-store");
  response.headers.add("x-amzn-requestid", request_id(exchange));
  if (!document) {
    const StsError error = document.error();
    note.error = error.code;
    if (error.failed_login)
      co_await access_.failed_logins().add(exchange, LoginMethod::kSts, error.message);
    response.status = error.status;
    document = error_document(exchange, error);
  }
  std::ignore = co_await exchange.answer(std::move(response), *std::move(document));
}

Task<StsResult<std::string>> StsService::handle(HttpExchange& exchange) {
  const HttpRequest& sent = exchange.request();
  CO_TRY(body, co_await read_form(exchange));
  const auto parameters =
      http::parse_query(sent.query + (sent.query.empty() || body.empty() ? "" : "&") + body);
  if (!parameters)
    co_return std::unexpected(
        StsError{400, "ValidationError", "The request has a % without two hexadecimal digits"});
  CO_TRY(request, read_sts_request(*parameters, provider_.options().rules.seconds_max));
  sent.note->operation = fmt::format("sts:{}", sts_action_name(request.action));
  if (request.action == StsAction::kAssumeRoleWithWebIdentity)
    co_return co_await exchange_token(exchange, std::move(request));
  std::string token(http::find(*parameters, "X-Amz-Security-Token")
                        .value_or(sent.headers.get("x-amz-security-token")));
  CO_TRY(signer, co_await find_signer(exchange, std::move(body), std::move(token)));
  if (request.action == StsAction::kGetCallerIdentity) co_return caller_identity(exchange, signer);
  // SDKs renew by the announced expiry, so that must not be later than the parent key's expiry.
  if (!signer.caller.root && !signer.caller.temporary()) {
    const auto key = co_await access_.users().find_key(signer.caller.access_key);
    // A key that was removed just now still counts, as for every other request.
    if (!key && !key.error().is(Code::kNotFound))
      co_return std::unexpected(as_sts(to_s3_error(key.error())));
    if (key && key->expires)
      request.wish.seconds =
          std::min(request.wish.seconds, *key->expires - env_.wall_now().seconds());
  }
  co_return begin_key_session(exchange, signer, request);
}

Task<StsResult<std::string>> StsService::exchange_token(HttpExchange& exchange,
                                                        StsRequest request) {
  const auto person = co_await provider_.accept_token(std::move(request.token));
  if (!person) co_return token_refusal(person.error());
  TemporaryKeys& keys = access_.temporary_keys();
  const oidc::TemporaryKey key = keys.make(*person, request.wish);
  exchange.request().note->user = key.name;
  exchange.request().note->detail = session_detail(*person, key);
  const auto caller = co_await keys.admit(*person, key);
  if (!caller && caller.error().code == s3::ErrorCode::kAccessDenied)
    co_return bad_credential_error(403, "AccessDenied", caller.error().message);
  CO_TRY_VOID(as_sts(caller));
  co_return sts_answer(exchange, "AssumeRoleWithWebIdentity", [&](s3::XmlWriter& xml) {
    xml.text("SubjectFromWebIdentityToken", s3::xml_text(person->subject));
    xml.text("Audience", keys.rules().client_id).text("Provider", keys.rules().issuer);
    write_role_user(xml, *caller, key.session_name);
    write_credentials(xml, key, keys.token_of(key));
  });
}

// Temporary credentials add no rights, so issuing them needs no Allow. An explicit Deny applies.
StsResult<std::string> StsService::begin_key_session(const HttpExchange& exchange,
                                                     const Access::Holder& parent,
                                                     const StsRequest& request) {
  RequestNote& note = *exchange.request().note;
  if (parent.caller.temporary())
    return std::unexpected(StsError{403, "AccessDenied",
                                    "Temporary credentials cannot get further credentials. Sign "
                                    "the request with an access key."});
  const AccessVerdict verdict = decide_access({.caller = parent.caller,
                                               .facts = http_facts(exchange.request()),
                                               .action = note.operation,
                                               .now = env_.wall_now().seconds()});
  if (verdict.ruling.decision == s3::PolicyDecision::kDenied)
    return std::unexpected(StsError{
        403, "AccessDenied", fmt::format("A policy of {} denies {}", note.user, note.operation)});
  const KeySession session = make_key_session(env_, parent, request.wish);
  note.detail =
      fmt::format("parent={} access_key={} session={} ends={}", parent.caller.access_key,
                  session.key.access_key, request.wish.name, http::iso_date(session.key.ends));
  return sts_answer(exchange, sts_action_name(request.action), [&](s3::XmlWriter& xml) {
    if (request.action == StsAction::kAssumeRole)
      write_role_user(xml, parent.caller, request.wish.name);
    write_credentials(xml, session.key, session.token);
  });
}

Task<StsResult<Access::Holder>> StsService::find_signer(HttpExchange& exchange, std::string body,
                                                        std::string session_token) {
  const HttpRequest& request = exchange.request();
  const std::string digest = s3::to_hex(s3::Digest::of(s3::Algorithm::kSha256, body));
  const s3::SignedRequest sent{request.method,  request.path, request.query,
                               request.headers, "sts",        digest};
  CO_TRY(authorization, as_sts(s3::read_authorization(sent)));
  if (!authorization)
    co_return std::unexpected(
        StsError{403, "MissingAuthenticationToken", "Sign this request with Signature Version 4"});
  CO_TRY(holder,
         as_sts(co_await access_.find_key(authorization->access_key, std::move(session_token))));
  CO_TRY_VOID(as_sts(verify(sent, *authorization, signing_key(holder.secret, authorization->scope),
                            access_.signature_clock_now().seconds())));
  request.note->user = holder.caller.name;
  access_.note_use(holder.caller, "s3");
  co_return holder;
}

}  // namespace dogfs::nodes
