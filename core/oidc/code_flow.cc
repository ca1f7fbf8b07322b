#include "core/oidc/code_flow.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/oidc/encoding.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::oidc {
namespace {

// By default, requests only scopes that the provider offers, because some refuse unknown scopes.
std::string scope_text(const ProviderMetadata& provider, const ClientRegistration& client) {
  std::string out = "openid";
  for (const std::string& scope : client.scopes)
    if (scope != "openid") out += ' ' + scope;
  if (!client.scopes.empty()) return out;
  for (const std::string scope : {"profile", "email", "groups"})
    if (std::ranges::count(provider.scopes, scope) > 0) out += ' ' + scope;
  return out;
}

std::string refusal_text(std::string_view error, std::string_view description) {
  return description.empty() ? quoted_for_message(error)
                             : quoted_for_message(error) + ", " + quoted_for_message(description);
}

}  // namespace

LoginSecrets::LoginSecrets(std::string_view seed)
    : state(to_base64url(s3::hmac_sha256(seed, "state"))),
      nonce(to_base64url(s3::hmac_sha256(seed, "nonce"))),
      verifier(to_base64url(s3::hmac_sha256(seed, "code verifier"))) {}

std::string code_challenge(std::string_view verifier) {
  return to_base64url(s3::Digest::of(s3::Algorithm::kSha256, verifier));
}

std::string authorization_url(const ProviderMetadata& provider, const ClientRegistration& client,
                              const LoginSecrets& login, std::string_view redirect) {
  const std::string& base = provider.authorization->text;
  return base + (base.contains('?') ? '&' : '?') +
         form_text({{"response_type", "code"},
                    {"client_id", client.id},
                    {"redirect_uri", std::string(redirect)},
                    {"scope", scope_text(provider, client)},
                    {"state", login.state},
                    {"nonce", login.nonce},
                    {"code_challenge", code_challenge(login.verifier)},
                    {"code_challenge_method", "S256"}});
}

Result<void> check_answer(const AuthorizationAnswer& answer, const LoginSecrets& login,
                          const ProviderMetadata& provider, std::string_view issuer) {
  if (!s3::equal_secrets(answer.state, login.state))
    return fail(Code::kDenied, "this is not the latest login of this browser; log in again");
  if ((provider.names_issuer || !answer.issuer.empty()) && answer.issuer != issuer)
    return fail(Code::kDenied, "the answer does not come from {}; log in again", issuer);
  if (!answer.error.empty())
    return fail(Code::kDenied, "the provider refused the login: {}",
                refusal_text(answer.error, answer.error_description));
  if (answer.code.empty()) return fail(Code::kDenied, "the provider sent no code; log in again");
  return {};
}

ProviderRequest token_request(const ProviderMetadata& provider, const ClientRegistration& client,
                              const LoginSecrets& login, std::string_view redirect,
                              std::string_view code) {
  ProviderRequest request{.url = *provider.token};
  http::Query form = {{"grant_type", "authorization_code"},
                      {"code", std::string(code)},
                      {"redirect_uri", std::string(redirect)},
                      {"code_verifier", login.verifier}};
  if (client.secret.empty() || provider.secret_in_body) {
    form.emplace_back("client_id", client.id);
    if (!client.secret.empty()) form.emplace_back("client_secret", client.secret);
  } else {  // HTTP Basic authentication (RFC 6749, section 2.3.1)
    request.authorization = "Basic " + s3::to_base64(http::percent_encode(client.id) + ':' +
                                                     http::percent_encode(client.secret));
  }
  request.form = form_text(form);
  return request;
}

Result<IssuedTokens> read_issued_tokens(std::string_view text) {
  const auto answer = read_object(text, "the answer of the provider's token endpoint");
  if (!answer) return fail(Code::kUnavailable, "{}", answer.error().message);
  const std::string error = text_member(*answer, "error");
  const std::string refusal = refusal_text(error, text_member(*answer, "error_description"));
  if (error == "invalid_grant")
    return fail(Code::kDenied, "the provider refused the code: {}; log in again", refusal);
  if (!error.empty())
    return fail(Code::kUnavailable,
                "the provider refused the gateway: {}; check the client id and the client secret",
                refusal);
  IssuedTokens tokens{text_member(*answer, "id_token"), text_member(*answer, "access_token")};
  if (tokens.id_token.empty()) return fail(Code::kUnavailable, "the provider sent no ID token");
  if (!std::ranges::all_of(tokens.access_token, [](char c) { return c > ' ' && c <= '~'; }))
    tokens.access_token.clear();
  return tokens;
}

}  // namespace dogfs::oidc
