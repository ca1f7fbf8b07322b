#include "nodes/gateway/sso/identity_provider.h"

#include <fmt/ranges.h>

#include "core/http/date.h"
#include "core/oidc/encoding.h"

namespace dogfs::nodes {

IdentityProvider::IdentityProvider(Env& env, SsoOptions options)
    : env_(env),
      options_(std::move(options)),
      registration_{options_.rules.client_id, options_.client_secret, options_.scopes},
      client_(env, options_.tls),
      cache_(env, client_, options_.rules.issuer) {}

Result<void> IdentityProvider::check_configured() const {
  if (!options_.rules.issuer.empty()) return {};
  return fail(Code::kNotFound, "this gateway has no single sign-on; it needs --oidc-issuer");
}

Task<> IdentityProvider::check() {
  if (check_configured() && co_await cache_.current())
    env_.log().info("sso: people log in at {}", options_.rules.issuer);
}

std::string IdentityProvider::make_seed() {
  crypto::Key seed{};
  env_.secret_bytes(seed);
  return oidc::to_base64url(crypto::view(seed));
}

Task<Result<ProviderCache::Pointer>> IdentityProvider::published_for_logins() {
  CO_TRY_VOID(check_configured());
  CO_TRY(published, co_await cache_.current());
  if (published->metadata.authorization && published->metadata.token) co_return published;
  co_return fail(Code::kUnavailable, "{} offers no login for browsers; use an access key",
                 options_.rules.issuer);
}

Task<Result<std::string>> IdentityProvider::login_url(Login login) {
  CO_TRY(published, co_await published_for_logins());
  co_return oidc::authorization_url(published->metadata, registration_,
                                    oidc::LoginSecrets(login.seed), login.redirect);
}

Task<Result<oidc::SsoIdentity>> IdentityProvider::finish_login(Login login,
                                                               oidc::AuthorizationAnswer answer) {
  CO_TRY(published, co_await published_for_logins());
  if (login.seed.empty())
    co_return fail(Code::kDenied,
                   "this browser has begun no login here, or it took too long; log in again");
  const oidc::ProviderMetadata& metadata = published->metadata;
  const oidc::LoginSecrets secrets(login.seed);
  CO_TRY_VOID(oidc::check_answer(answer, secrets, metadata, options_.rules.issuer));
  CO_TRY(issued, co_await client_.ask(oidc::token_request(metadata, registration_, secrets,
                                                          login.redirect, answer.code)));
  CO_TRY(tokens, oidc::read_issued_tokens(issued.body));
  CO_TRY(person, co_await verify(tokens.id_token, secrets.nonce));
  if (!person.groups.empty() || !metadata.user_info || tokens.access_token.empty())
    co_return person;
  co_return co_await complete(std::move(person),
                              {*metadata.user_info, "Bearer " + tokens.access_token});
}

// By default a provider tells name and groups only at its UserInfo endpoint (Core, section 5.4).
Task<Result<oidc::SsoIdentity>> IdentityProvider::complete(oidc::SsoIdentity person,
                                                           oidc::ProviderRequest user_info) {
  CO_TRY(claims, co_await client_.fetch(std::move(user_info)));
  CO_TRY(described, oidc::read_person(claims, options_.claims));
  if (described.subject != person.subject)
    co_return fail(Code::kDenied, "the provider's UserInfo describes another person");
  if (person.name != person.subject) described.name = person.name;
  co_return described;
}

Task<Result<oidc::SsoIdentity>> IdentityProvider::accept_token(std::string token) {
  CO_TRY_VOID(check_configured());
  co_return co_await verify(std::move(token), std::nullopt);
}

Task<Result<oidc::SsoIdentity>> IdentityProvider::verify(std::string text,
                                                         std::optional<std::string> nonce) {
  CO_TRY(token, oidc::read_token(text));
  const oidc::TokenRules rules{.issuer = options_.rules.issuer,
                               .client_id = registration_.id,
                               .audiences = options_.audiences,
                               .nonce = std::move(nonce)};
  // Claims first: another provider's token is refused with that reason, and causes no fetch.
  CO_TRY_VOID(oidc::check_claims(token, rules, env_.wall_now().seconds()));
  CO_TRY_VOID(co_await cache_.verify(token.signature));
  co_return oidc::read_person(token.claims, options_.claims);
}

std::string session_detail(const oidc::SsoIdentity& person, const oidc::TemporaryKey& key) {
  return fmt::format("subject={} id={} groups={} access_key={} session={} ends={}", person.subject,
                     key.person_id, fmt::join(key.groups, ","), key.access_key, key.session_name,
                     http::iso_date(key.ends));
}

}  // namespace dogfs::nodes
