// Tests the allowed URLs of an identity provider, the messages of a login, and session tokens.
#include "core/oidc/code_flow.h"
#include "core/oidc/provider_token.h"
#include "core/oidc/session_token.h"
#include "core/s3/acl.h"

#include "tests/doctest.h"

namespace dogfs::oidc {
namespace {

Result<ProviderMetadata> metadata_with(std::string_view members) {
  return read_metadata(fmt::format(R"({{"issuer": "https://idp", {}}})", members), "https://idp");
}

TEST_CASE("any name on the path to the groups may have dots") {
  for (const std::string_view claims :
       {R"({"sub": "s", "a.b": {"c.d": ["staff"]}})",
        R"({"sub": "s", "a": {"b.c": {"d": "staff"}}})",
        R"({"sub": "s", "a.b.c": 1, "a.b": {}, "a": {"b": {"c": {"d": ["staff"]}}}})"})
    CHECK(read_person(claims, {.groups = "a.b.c.d"})->groups == std::vector<std::string>{"staff"});
}

TEST_CASE("plain http leads only to loopback") {
  for (const char* good : {"https://idp.example.org/realms/a", "https://[2001:db8::1]:8443",
                           "http://127.0.0.1:8080/", "http://localhost", "http://[::1]:1"})
    CHECK(discovery_url(good).has_value());
  for (const char* bad :
       {"http://idp.example.org", "http://127.0.0.1.example.org", "http://localhost@example.org",
        "http://127.0.0.1:80@example.org", "idp.example.org", "https://", "https://idp:0",
        "https://idp/a b", "https://idp/?a", "https://idp/#a", "javascript://idp"}) {
    CAPTURE(bad);
    CHECK_FALSE(discovery_url(bad).has_value());
  }
  CHECK_EQ(discovery_url("https://idp/a/")->target, "/a/.well-known/openid-configuration");
}

TEST_CASE("a discovery document names its issuer, and stays with https") {
  CHECK(metadata_with(R"("jwks_uri": "https://keys/")").has_value());
  CHECK_FALSE(metadata_with(R"("jwks_uri": "http://127.0.0.1/")").has_value());
  CHECK_FALSE(metadata_with(R"("token_endpoint": "https://idp/")").has_value());
  CHECK_FALSE(
      read_metadata(R"({"issuer": "https://other", "jwks_uri": "https://idp"})", "https://idp")
          .has_value());
}

TEST_CASE("the code challenge is that of RFC 7636, appendix B") {
  CHECK_EQ(code_challenge("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
           "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
}

TEST_CASE("the browser never carries the verifier, and the client secret goes where it is taken") {
  ProviderMetadata provider = metadata_with(R"("jwks_uri": "https://idp/k",
      "authorization_endpoint": "https://idp/a?p=1", "token_endpoint": "https://idp/t")")
                                  .value();
  const ClientRegistration client{"a", "b c"};
  const LoginSecrets login("seed");
  const std::string url = authorization_url(provider, client, login, "https://dogfs/");
  CHECK(url.starts_with("https://idp/a?p=1&response_type=code&"));
  CHECK_FALSE(url.contains(login.verifier));
  CHECK_EQ(token_request(provider, client, login, "", "code").authorization, "Basic YTpiJTIwYw==");
  provider.secret_in_body = true;
  CHECK(token_request(provider, client, login, "", "code").form.ends_with("&client_secret=b%20c"));
}

TEST_CASE("a session token opens only whole, and only for its root key, issuer and client") {
  const SessionSeal seal("root", "https://idp", "dogfs");
  const TemporaryKey key{"ASIA", "secret", 7, "id", "zoë", {"staff"}, "job", "{}"};
  const std::string token = seal.seal(key, {});
  CHECK(seal.open(token) == key);
  CHECK_FALSE(SessionSeal("other", "https://idp", "dogfs").open(token).has_value());
  CHECK_FALSE(SessionSeal("root", "https://other", "dogfs").open(token).has_value());
  CHECK_FALSE(SessionSeal("root", "https://idp", "other").open(token).has_value());
  for (size_t place = 0; place < token.size(); ++place) {
    std::string changed = token;
    changed[place] = changed[place] == 'A' ? 'B' : 'A';
    CHECK_FALSE(seal.open(changed).has_value());
    CHECK_FALSE(seal.open(token.substr(0, place)).has_value());
  }
}

TEST_CASE("a person's id depends on issuer and subject") {
  CHECK(s3::is_person_id(person_id("https://idp", "root")));
  CHECK_NE(person_id("https://idp", "a"), person_id("https://idp", "A"));
  CHECK_NE(person_id("https://idp", "a"), person_id("https://other", "a"));
}

}  // namespace
}  // namespace dogfs::oidc
