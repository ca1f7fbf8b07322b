// Fuzzes an identity provider's documents and tokens, and DogFS's own session tokens.

#include "core/base/check.h"
#include "core/crypto/signing.h"
#include "core/oidc/code_flow.h"
#include "core/oidc/encoding.h"
#include "core/oidc/provider_token.h"
#include "core/oidc/session_token.h"

#include "tests/fuzz/targets/targets.h"

namespace dogfs::fuzz {
namespace {

constexpr int64_t kSignOnTime = 1'798'761'600;  // 2027-01-01
constexpr std::string_view kFuzzIssuer = "https://provider";

bool is_accepted(std::string_view text, const oidc::JsonWebKeySet& keys) {
  const auto token = oidc::read_token(text);
  return token && keys.verify(token->signature) &&
         oidc::check_claims(*token, {std::string(kFuzzIssuer), "dogfs"}, kSignOnTime) &&
         oidc::read_person(token->claims, {.groups = "realm.roles"});
}

}  // namespace

// The bytes are read as each document of a provider. They are also a header and claims on two
// lines, which get a right signature, so that the fuzzer comes past its check.
bool fuzz_provider_token(std::string_view bytes) {
  static constexpr crypto::Key kSeed = {1};
  static const auto kKeys = oidc::JsonWebKeySet::read(
      fmt::format(R"({{"keys": [{{"kty": "OKP", "crv": "Ed25519", "x": "{}"}}]}})",
                  oidc::to_base64url(crypto::view(crypto::public_key(kSeed)))));
  const auto published = oidc::JsonWebKeySet::read(bytes);
  if (published)
    for (const char* algorithm : {"RS256", "PS256", "ES256"})
      std::ignore = published->verify({algorithm, "", "text", std::string(64, 'x')});
  const auto metadata = oidc::read_metadata(bytes, kFuzzIssuer);
  if (metadata) CHECK(metadata->keys.https && !metadata->keys.target.contains('\n'));
  std::ignore = oidc::read_issued_tokens(bytes);
  CHECK(!is_accepted(bytes, *kKeys), "nobody signed it");
  const size_t end = bytes.find('\n');
  if (end == bytes.npos) return false;
  const std::string text =
      oidc::to_base64url(bytes.substr(0, end)) + '.' + oidc::to_base64url(bytes.substr(end + 1));
  const std::string signature = oidc::to_base64url(crypto::sign(kSeed, text));
  if (!is_accepted(text + '.' + signature, *kKeys)) return published || metadata;
  CHECK(!is_accepted(text + '.', *kKeys));
  return true;
}

// Any credentials must round-trip through their token, and no other text may decrypt as a token.
bool fuzz_session_token(std::string_view bytes) {
  static const oidc::SessionSeal kSeal("the secret of the root key", kFuzzIssuer, "dogfs");
  CHECK(!kSeal.open(bytes).has_value(), "nobody sealed it");
  const auto person = oidc::read_person(bytes, {});
  if (!person) return false;
  const oidc::TemporaryKey key{.access_key = "ASIA",
                               .ends = kSignOnTime,
                               .person_id = oidc::person_id(kFuzzIssuer, person->subject),
                               .name = person->name,
                               .groups = person->groups};
  std::string token = kSeal.seal(key, {});
  CHECK(kSeal.open(token) == key);
  size_t place = 0;
  for (const char byte : bytes) place = place * 31 + static_cast<unsigned char>(byte);
  CHECK(!kSeal.open(token.substr(0, place % token.size())).has_value());
  token[place % token.size()] ^= 1;
  CHECK(!kSeal.open(token).has_value());
  return true;
}

}  // namespace dogfs::fuzz
