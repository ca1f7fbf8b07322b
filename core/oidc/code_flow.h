#pragma once
// The messages of a login in a browser: the authorization code flow (OpenID Connect Core 1.0,
// section 3.1) with PKCE (RFC 7636). Pure.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/oidc/discovery.h"

namespace dogfs::oidc {

// The three values of one login. All come from one random seed that only the browser keeps, so any
// gateway can finish the login, and none stores anything. No value reveals another.
struct LoginSecrets {
  explicit LoginSecrets(std::string_view seed);

  std::string state;
  std::string nonce;
  std::string verifier;
};

// The PKCE code challenge, by the method S256.
std::string code_challenge(std::string_view verifier);

struct ClientRegistration {
  std::string id;
  std::string secret = {};               // empty: a public client
  std::vector<std::string> scopes = {};  // empty: profile, email and groups, where offered
};

// The URL to which the browser is redirected. `provider` must have an authorization endpoint.
std::string authorization_url(const ProviderMetadata& provider, const ClientRegistration& client,
                              const LoginSecrets& login, std::string_view redirect);

// The parameters that the provider sent back through the browser.
struct AuthorizationAnswer {
  std::string state;
  std::string code;
  std::string issuer = {};
  std::string error = {};
  std::string error_description = {};
};
// Fails with kDenied if the answer is for another login, is from another issuer, or is a refusal.
Result<void> check_answer(const AuthorizationAnswer& answer, const LoginSecrets& login,
                          const ProviderMetadata& provider, std::string_view issuer);

struct ProviderRequest {
  Url url;
  std::string authorization = {};  // the value of the Authorization header
  std::string form = {};           // the body of a POST; empty: send a GET
};
// The request that exchanges a code for tokens. `provider` must have a token endpoint.
ProviderRequest token_request(const ProviderMetadata& provider, const ClientRegistration& client,
                              const LoginSecrets& login, std::string_view redirect,
                              std::string_view code);

struct IssuedTokens {
  std::string id_token;
  std::string access_token;  // empty if missing, or not usable in an HTTP header
};
// Parses the token endpoint's response body. kDenied: the provider refuses the code; kUnavailable:
// it refuses the client, or sends something else.
Result<IssuedTokens> read_issued_tokens(std::string_view text);

}  // namespace dogfs::oidc
