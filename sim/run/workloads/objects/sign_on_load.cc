#include "sim/run/workloads/objects/sign_on_load.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/crypto/mac.h"
#include "core/crypto/signing.h"
#include "core/http/date.h"
#include "core/oidc/encoding.h"
#include "core/s3/checksums/digest.h"
#include "core/s3/signature.h"
#include "nodes/gateway/http/http_server.h"
#include "sim/run/cluster/keyring.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/objects/object_client.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr std::string_view kSimIssuer = "https://provider";
constexpr std::string_view kSimClient = "dogfs";
constexpr uint16_t kProviderPort = 443;
constexpr int64_t kCredentialsSeconds = 6;
constexpr Duration kRotateEvery = 9s;
constexpr uint64_t kRotationsMax = 8;
constexpr size_t kHeldMax = 4;
constexpr Duration kSignOnPause = 200ms;
constexpr Duration kAfterRemoval = 1500ms;

crypto::Key provider_key(uint64_t number) { return crypto::derive(std::to_string(number), "key"); }

std::string provider_document(std::string_view path, uint64_t newest) {
  if (path != "/keys")
    return fmt::format(R"({{"issuer": "{0}", "jwks_uri": "{0}/keys"}})", kSimIssuer);
  auto keys = nlohmann::json::array();
  for (uint64_t number = 0; number <= newest; ++number)
    keys.push_back(
        {{"kty", "OKP"},
         {"crv", "Ed25519"},
         {"kid", std::to_string(number)},
         {"x", oidc::to_base64url(crypto::view(crypto::public_key(provider_key(number))))}});
  return nlohmann::json{{"keys", keys}}.dump();
}

Task<> send_document(nodes::HttpExchange& exchange, std::string text) {
  std::ignore = co_await exchange.answer({}, std::move(text));
}

std::string provider_token(const SignOnRequest& wanted, uint64_t key, int64_t now) {
  using enum TokenFlaw;
  constexpr int64_t kHour = 3600;
  const TokenFlaw flaw = wanted.flaw;
  const std::string_view group = wanted.leaver ? "leavers" : "staff";
  const nlohmann::json claims = {
      {"iss", flaw == kIssuer ? "https://other" : kSimIssuer},
      {"aud", flaw == kAudience ? "other" : kSimClient},
      {"sub", "dora"},
      {"groups", flaw == kNoGroup ? "guests" : group},
      {"iat", now - kHour},
      {"exp", flaw == kExpired ? now - oidc::kLeewaySeconds : now + kHour}};
  const std::string text =
      oidc::to_base64url(fmt::format(R"({{"alg": "EdDSA", "kid": "{}"}})", key)) + '.' +
      oidc::to_base64url(claims.dump());
  return text + '.' +
         oidc::to_base64url(crypto::sign(provider_key(flaw == kSignature ? key + 1 : key), text));
}

std::string policy_allowing(std::string_view action) {
  return fmt::format(R"({{"Statement": [{{"Effect": "Allow", "Action": "{}", "Resource": "*"}}]}})",
                     action);
}

std::string element_text(const std::string& xml, std::string_view name) {
  const size_t begin = xml.find(fmt::format("<{}>", name)) + name.size() + 2;
  return xml.substr(begin, xml.find('<', begin) - begin);
}

Task<Result<void>> make_reading_group(nodes::Users& users, std::string name) {
  if (const auto added = co_await users.add_group(name); !added && !added.error().is(Code::kExists))
    co_return added;
  co_return co_await users.change_group(
      name, [](nodes::UserGroup& group) { group.policies = {"readonly"}; });
}

std::string parent_user(bool leaver) { return leaver ? "old-catalog" : "catalog"; }

nodes::AccessKey expiring_access_key() {
  const trust::ClientCredentials credentials = Keyring::credentials_of("visitor");
  return {credentials.access_key, credentials.secret};
}

void sign_for_sts(nodes::S3Request& request, const Address& gateway,
                  const trust::ClientCredentials& key, int64_t now) {
  const std::string time = http::compact_date(now);
  const s3::Authorization authorization{
      .access_key = key.access_key,
      .scope = {time.substr(0, 8), "us-east-1", "sts"},
      .time = time,
      .signed_headers = {"host", "x-amz-date"},
      .payload = s3::to_hex(s3::Digest::of(s3::Algorithm::kSha256, ""))};
  request.headers.add("x-amz-date", time);
  http::Headers headers = request.headers;
  headers.add("host", gateway.to_string());
  const std::string signature =
      s3::sign({request.method, request.path, oidc::form_text(request.query), headers},
               authorization, s3::signing_key(key.secret, authorization.scope));
  request.headers.add(
      "authorization",
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders=host;x-amz-date, Signature={}",
                  key.access_key, authorization.scope.text(), signature));
}

}  // namespace

SignOnLoad::SignOnLoad(World& world, std::vector<Address> gateways, bool expiring_key)
    : world_(world),
      gateways_(std::move(gateways)),
      expiring_key_(expiring_key),
      provider_(world.add_host("provider", {})),
      person_(world.add_host("person", {})) {
  provider_.set_main([this](Env& env) { return run_provider(env); });
  person_.set_main([this](Env& env) { return run_client(env); });
}

// Returns the gateways' single sign-on settings, with a pass-through in place of the TLS client.
nodes::SsoOptions SignOnLoad::gateway_options() {
  return {.rules = {.issuer = std::string(kSimIssuer),
                    .client_id = std::string(kSimClient),
                    .groups = {{"staff", "staff"}, {"leavers", "leavers"}},
                    .seconds_max = kCredentialsSeconds},
          .tls = {.secure = [](Stream stream,
                               const std::string&) { return Result<Stream>(std::move(stream)); },
                  .failure = [](const std::string&) { return std::string(); }}};
}

Task<> SignOnLoad::start(Env& env, nodes::Client& client) {
  nodes::Users users(env, client, "");
  for (const char* group : {"staff", "leavers"})
    while (!co_await make_reading_group(users, group)) co_await env.sleep(kSignOnPause);
  for (const bool leaver : {false, true})
    co_await create_user_with_retries(env, client, parent_user(leaver), "");
  if (expiring_key_) co_await make_expiring_key(env, client);
  for (Host* host : {&provider_, &person_}) world_.after(0s, [host] { host->boot(); });
}

// An attempt of unknown outcome may have made the key, so all attempts give it the same expiry.
Task<> SignOnLoad::make_expiring_key(Env& env, nodes::Client& client) {
  if (!key_expires_)
    key_expires_ = env.wall_now().seconds() +
                   static_cast<int64_t>(env.random().fork("expiring key").between(5, 25));
  nodes::Users users(env, client, Keyring::root().secret, Keyring::root().access_key);
  for (;; co_await env.sleep(kSignOnPause)) {
    const auto made =
        co_await users.add_key(parent_user(false), expiring_access_key(), key_expires_);
    if (made || made.error().is(Code::kExists)) co_return;
  }
}

Task<> SignOnLoad::use_expiring_key(Env& env, Address gateway) {
  const Duration left =
      std::chrono::seconds(key_expires_.value_or(0)) - Duration(env.wall_now().nanoseconds);
  const SignOnRequest request{.key_ends = world_.now() + left, .began = world_.now()};
  GatewayConnection connection(env, std::move(gateway));
  const auto answer = co_await connection.ask({.path = "/"}, expiring_access_key(), 0s);
  record(request, answer);
}

// Deliberately sends a request beyond a session policy, which random choices do too rarely.
Task<> SignOnLoad::overstep_session_policy(Env& env, Address gateway) {
  co_await assume_role(env, gateway, {.beyond_policy = true}, policy_allowing("s3:GetObject"));
  if (!held_.empty()) co_await use(env, gateway, held_.front());
}

uint64_t SignOnLoad::current_key() const {
  return std::min(static_cast<uint64_t>(world_.now().time_since_epoch() / kRotateEvery),
                  kRotationsMax);
}

Task<> SignOnLoad::run_provider(Env& env) {
  nodes::HttpServer server(env, {}, [this](nodes::HttpExchange& exchange) {
    return send_document(exchange, provider_document(exchange.request().path, current_key()));
  });
  auto listener = env.network().listen({provider_.name(), kProviderPort});
  CHECK(listener.has_value());
  co_await server.serve(*std::move(listener));
}

Task<> SignOnLoad::run_client(Env& env) {
  Random random = env.random().fork("sign-on");
  const auto any_gateway = [&] { return gateways_[random.below(gateways_.size())]; };
  const Instant removal = world_.now() + std::chrono::seconds(3 + random.below(20));
  Random key_uses = env.random().fork("expiring key");
  for (; !stopping_; co_await env.sleep(kSignOnPause * (1 + random.below(3)))) {
    if (world_.now() >= removal && history_.removal_done == kNever)
      co_await remove_leavers(env, any_gateway());
    const Address gateway = any_gateway();
    if (expiring_key_ && key_uses.chance(1, 4)) co_await use_expiring_key(env, gateway);
    if (expiring_key_ && key_uses.chance(1, 16)) co_await overstep_session_policy(env, gateway);
    if (!held_.empty() && random.chance(3, 4)) {
      co_await use(env, gateway, held_[random.below(held_.size())]);
      continue;
    }
    SignOnRequest wanted{.leaver = random.chance(1, 2), .beyond_policy = random.chance(1, 6)};
    if (random.chance(1, 3))
      wanted.flaw =
          static_cast<TokenFlaw>(1 + random.below(std::to_underlying(TokenFlaw::kNoGroup)));
    std::string policy = random.chance(1, 3) ? policy_allowing("s3:List*") : "";
    if (wanted.beyond_policy) policy = policy_allowing("s3:GetObject");
    if (wanted.flaw == TokenFlaw::kNone && random.chance(1, 3))
      co_await assume_role(env, gateway, wanted, std::move(policy));
    else
      co_await sign_on(env, gateway, wanted, std::move(policy));
  }
  for (held_.clear(); held_.empty() || !co_await use(env, gateways_.back(), held_.front());) {
    co_await env.sleep(kSignOnPause);
    co_await sign_on(env, gateways_.front(), {}, "");
  }
  ended_ = true;
}

// A gateway that has just served a user who is being removed must notice the removal, too.
Task<> SignOnLoad::remove_leavers(Env& env, Address gateway) {
  co_await sign_on(env, gateway, {.leaver = true}, "");
  co_await assume_role(env, gateway, {.leaver = true}, "");
  for (const Credentials& credentials : held_) co_await use(env, gateway, credentials);
  history_.removal_began = std::min(history_.removal_began, world_.now());
  GatewayConnection connection(env, gateway);
  const std::vector<std::string> leavers = {
      "user-groups/leavers", "keys/" + Keyring::credentials_of(parent_user(true)).access_key};
  bool removed = true;
  for (const std::string& leaver : leavers) {
    const auto answer = co_await connection.ask({.method = "DELETE", .path = "/api/v1/" + leaver},
                                                access_key_of(model::Requester::kRoot), 0s);
    removed = removed && answer && (answer->good() || answer->status == 404);
  }
  if (removed) history_.removal_done = world_.now();
  co_await env.sleep(kAfterRemoval);
  for (const Credentials& credentials : held_) co_await use(env, gateway, credentials);
}

Task<> SignOnLoad::sign_on(Env& env, Address gateway, SignOnRequest wanted, std::string policy) {
  const WallTime asked = env.wall_now();
  nodes::S3Request request{
      .method = "POST",
      .path = "/",
      .query = {{"Action", "AssumeRoleWithWebIdentity"},
                {"Version", "2011-06-15"},
                {"RoleArn", "arn:aws:iam:::role/sso"},
                {"RoleSessionName", "run"},
                {"WebIdentityToken", provider_token(wanted, current_key(), asked.seconds())}}};
  if (!policy.empty()) request.query.emplace_back("Policy", policy);
  return ask_for_credentials(env, std::move(gateway), std::move(wanted), std::move(request));
}

Task<> SignOnLoad::assume_role(Env& env, Address gateway, SignOnRequest wanted,
                               std::string policy) {
  nodes::S3Request request{.path = "/",
                           .query = {{"Action", policy.empty() ? "GetSessionToken" : "AssumeRole"},
                                     {"Version", "2011-06-15"}}};
  if (!policy.empty()) request.query.emplace_back("Policy", policy);
  sign_for_sts(request, gateway, Keyring::credentials_of(parent_user(wanted.leaver)),
               env.wall_now().seconds());
  return ask_for_credentials(env, std::move(gateway), std::move(wanted), std::move(request));
}

Task<> SignOnLoad::ask_for_credentials(Env& env, Address gateway, SignOnRequest wanted,
                                       nodes::S3Request request) {
  const WallTime asked = env.wall_now();
  const Instant began = world_.now();
  GatewayConnection connection(env, std::move(gateway));
  const auto answer = co_await connection.ask(std::move(request), std::nullopt, 0s);
  if (!record({.flaw = wanted.flaw, .leaver = wanted.leaver, .began = began}, answer)) co_return;
  const std::string& xml = answer->body;
  const int64_t ends = http::parse_iso_date(element_text(xml, "Expiration")).value_or(0);
  wanted.ends = began + (std::chrono::seconds(ends) - Duration(asked.nanoseconds));
  held_.push_front({{element_text(xml, "AccessKeyId"), element_text(xml, "SecretAccessKey")},
                    element_text(xml, "SessionToken"),
                    wanted});
  if (held_.size() > kHeldMax) held_.pop_back();
}

Task<bool> SignOnLoad::use(Env& env, Address gateway, Credentials credentials) {
  nodes::S3Request request{.path = "/"};
  request.headers.add("x-amz-security-token", credentials.token);
  credentials.rights.began = world_.now();
  GatewayConnection connection(env, std::move(gateway));
  const auto answer = co_await connection.ask(std::move(request), credentials.key, 0s);
  co_return record(credentials.rights, answer);
}

bool SignOnLoad::record(SignOnRequest request, const Result<nodes::S3Answer>& answer) {
  if (!answer || answer->status >= 500 || answer->body.contains("IDPCommunicationError"))
    return false;
  request.ended = world_.now();
  request.admitted = answer->good();
  if (!request.admitted) request.answer = answer->body;
  history_.requests.push_back(std::move(request));
  return answer->good();
}

void SignOnLoad::count(Tally& tally) const {
  for (const SignOnRequest& request : history_.requests) {
    ++tally[request.admitted ? "sign_on.admitted" : "sign_on.refused"];
    if (request.began > request.key_ends) ++tally["sign_on.expired_key"];
  }
}

}  // namespace dogfs::sim
