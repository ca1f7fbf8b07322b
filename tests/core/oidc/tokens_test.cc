// The rules for a provider's tokens and keys. tests/gateway/sso has those of a real provider.
#include <nlohmann/json.hpp>

#include "core/crypto/signing.h"
#include "core/oidc/encoding.h"
#include "core/oidc/provider_token.h"

#include "tests/doctest.h"

namespace dogfs::oidc {
namespace {

using nlohmann::json;

constexpr int64_t kNow = 1'800'000'000;
constexpr crypto::Key kSeed = {7};

// `changes` is a JSON merge patch: null removes a claim.
Result<void> verify_patched_token(std::string_view changes,
                                  std::optional<std::string> nonce = std::nullopt,
                                  std::string type = "") {
  json claims = {{"iss", "https://idp"}, {"aud", "dogfs"}, {"iat", kNow}, {"exp", kNow + 60}};
  claims.merge_patch(json::parse(changes));
  return check_claims({.type = std::move(type), .claims = claims.dump()},
                      {"https://idp", "dogfs", {"cli"}, std::move(nonce)}, kNow);
}

Result<void> verified(std::string_view key_changes, std::string algorithm, std::string key_id) {
  json key = {{"kty", "OKP"},
              {"crv", "Ed25519"},
              {"kid", "a"},
              {"x", to_base64url(crypto::view(crypto::public_key(kSeed)))}};
  key.merge_patch(json::parse(key_changes));
  return JsonWebKeySet::read(json{{"keys", json::array({key})}}.dump())
      .value()
      .verify({std::move(algorithm), std::move(key_id), "text", crypto::sign(kSeed, "text")});
}

TEST_CASE("claims pass only with the issuer, trusted audiences and a time within the leeway") {
  for (const char* good :
       {"{}", R"({"aud": ["cli", "dogfs"], "azp": "cli"})", R"({"exp": 1799999941})",
        R"({"nbf": 1800000060})", R"({"iat": 1800000060.5})"}) {
    CAPTURE(good);
    CHECK(verify_patched_token(good).has_value());
  }
  for (const char* bad :
       {R"({"iss": "https://idp/"})", R"({"iss": null})", R"({"aud": null})", R"({"aud": []})",
        R"({"aud": "DOGFS"})", R"({"aud": ["dogfs", "other"]})", R"({"aud": ["dogfs", 1]})",
        R"({"azp": "other"})", R"({"azp": 1})", R"({"exp": null})", R"({"exp": "1900000000"})",
        R"({"exp": 1e300})", R"({"exp": 18446744073709551615})", R"({"iat": null})",
        R"({"iat": 1800000061})", R"({"nbf": 1800000061})", R"({"events": {"logout": 1}})"}) {
    CAPTURE(bad);
    const auto verdict = verify_patched_token(bad);
    CHECK((!verdict && verdict.error().is(Code::kDenied)));
  }
  CHECK(verify_patched_token(R"({"exp": 1799999940})").error().is(Code::kDeadline));
  CHECK(verify_patched_token("{}", std::nullopt, "at+jwt").has_value());
  CHECK_FALSE(verify_patched_token("{}", std::nullopt, "logout+jwt").has_value());
}

TEST_CASE("a login takes only an ID token for the gateway itself, with its nonce") {
  CHECK(verify_patched_token(R"({"nonce": "n"})", "n").has_value());
  CHECK_FALSE(verify_patched_token(R"({"nonce": "n"})", "n", "at+jwt").has_value());
  for (const char* bad : {"{}", R"({"nonce": "m"})", R"({"nonce": "n", "aud": "cli"})",
                          R"({"nonce": "n", "azp": "cli"})"}) {
    CAPTURE(bad);
    CHECK_FALSE(verify_patched_token(bad, "n").has_value());
  }
}

TEST_CASE("a token has three parts in base64url, and an algorithm of the list") {
  const auto with_header = [](std::string_view header) { return to_base64url(header) + ".e30.AA"; };
  const std::string good = with_header(R"({"alg": "RS256"})");
  CHECK(read_token(good).has_value());
  for (const std::string& bad :
       {good + ".AA", good + "==", good + "\n", good.substr(0, good.size() - 1) + 'B',
        good + std::string(kTokenBytesMax, 'A'), with_header("{}"), with_header("[]"),
        with_header(R"({"alg": "none"})"), with_header(R"({"alg": "nOnE"})"),
        with_header(R"({"alg": "HS256"})"), with_header(R"({"alg": "none", "alg": "RS256"})"),
        with_header(R"({"alg": "RS256", "crit": ["b64"]})")})
    CHECK_FALSE(read_token(bad).has_value());
}

TEST_CASE("a key verifies only under its id, its algorithm and its use") {
  CHECK(verified("{}", "EdDSA", "a").has_value());
  CHECK(verified("{}", "EdDSA", "").has_value());
  CHECK(verified("{}", "EdDSA", "b").error().is(Code::kNotFound));
  CHECK(verified("{}", "RS256", "a").error().is(Code::kDenied));
  for (const char* unfit : {R"({"alg": "ES256"})", R"({"use": "enc"})", R"({"kty": "oct"})",
                            R"({"key_ops": ["encrypt"]})", R"({"x": "AAAA"})"}) {
    CAPTURE(unfit);
    CHECK_FALSE(verified(unfit, "EdDSA", "a").has_value());
  }
}

TEST_CASE("weak RSA keys and points off the curve are left out") {
  const auto is_kept = [](json key) {
    key["kid"] = "a";
    const auto keys = JsonWebKeySet::read(json{{"keys", json::array({key})}}.dump());
    return keys.value().verify({"RS256", "a", "text", "x"}).error().is(Code::kDenied);
  };
  const auto ones = [](size_t bytes) { return to_base64url(std::string(bytes, '\xff')); };
  CHECK(is_kept({{"kty", "RSA"}, {"n", ones(256)}, {"e", "AQAB"}}));
  CHECK_FALSE(is_kept({{"kty", "RSA"}, {"n", ones(128)}, {"e", "AQAB"}}));
  CHECK_FALSE(is_kept({{"kty", "RSA"}, {"n", ones(256)}, {"e", "AQ"}}));
  const std::string coordinate = to_base64url(std::string(32, '\x01'));
  CHECK_FALSE(is_kept({{"kty", "EC"}, {"crv", "P-256"}, {"x", coordinate}, {"y", coordinate}}));
}

TEST_CASE("a person has a subject, a printable name, and groups from a claim or a path") {
  const auto person = [](std::string_view claims, std::string groups = "groups") {
    return read_person(claims, {.groups = std::move(groups)}).value();
  };
  CHECK_EQ(person(R"({"sub": "1", "email": "e", "preferred_username": "p"})").name, "p");
  CHECK_EQ(person(R"({"sub": "1", "email": "e"})").name, "e");
  CHECK_EQ(person(R"({"sub": "1", "preferred_username": "a\nb"})").name, "1");
  const std::vector<std::string> staff = {"staff"};
  CHECK(person(R"({"sub": "1", "groups": "staff"})").groups == staff);
  CHECK(person(R"({"sub": "1", "a": {"b": ["staff", 1]}})", "a.b").groups == staff);
  CHECK(person(R"({"sub": "1", "https://a.b/g": ["staff"]})", "https://a.b/g").groups == staff);
  CHECK(person(R"({"sub": "1", "a": ["b"]})", "a.b").groups.empty());
  for (const char* bad : {"{}", R"({"sub": 1})", R"({"sub": ""})", R"({"sub": "a\u0000"})"})
    CHECK_FALSE(read_person(bad, {}).has_value());
}

}  // namespace
}  // namespace dogfs::oidc
