#include "core/oidc/json_web_key_set.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include "core/base/check.h"
#include "core/oidc/encoding.h"

namespace dogfs::oidc {
namespace {

constexpr size_t kKeysMax = 100;
constexpr size_t kKeysTriedMax = 8;  // keys to try for a token without a key id
constexpr int kRsaBitsMin = 2048;    // RFC 7518, section 3.3
constexpr int kRsaBitsMax = 8192;
constexpr size_t kExponentBytesMax = 8;

struct Algorithm {
  std::string_view name;
  std::string_view family;
  const char* digest;
  bool pss = false;
  size_t coordinate_bytes = 0;  // ECDSA only
};
constexpr auto kAlgorithms = std::to_array<Algorithm>({{"RS256", "RSA", "SHA256"},
                                                       {"RS384", "RSA", "SHA384"},
                                                       {"RS512", "RSA", "SHA512"},
                                                       {"PS256", "RSA", "SHA256", true},
                                                       {"PS384", "RSA", "SHA384", true},
                                                       {"PS512", "RSA", "SHA512", true},
                                                       {"ES256", "P-256", "SHA256", false, 32},
                                                       {"ES384", "P-384", "SHA384", false, 48},
                                                       {"ES512", "P-521", "SHA512", false, 66},
                                                       {"EdDSA", "Ed25519", nullptr},
                                                       {"Ed25519", "Ed25519", nullptr}});

template <auto kFree>
struct Free {
  void operator()(auto* object) const { kFree(object); }
};
template <class T, auto kFree>
using Owned = std::unique_ptr<T, Free<kFree>>;
using PublicKey = std::shared_ptr<EVP_PKEY>;
using Parameters = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

Owned<BIGNUM, BN_free> big_number(std::string_view bytes) {
  Owned<BIGNUM, BN_free> out(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr));
  CHECK(out != nullptr);
  return out;
}

std::string bytes_member(const nlohmann::json& jwk, std::string_view name) {
  return from_base64url(text_member(jwk, name)).value_or("");
}

// Null if OpenSSL refuses, as for a point that is not on its curve.
PublicKey key_from(const char* type, const Parameters& builder) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
    return nullptr;
  return {key, EVP_PKEY_free};
}

PublicKey rsa_key(const nlohmann::json& jwk) {
  const std::string exponent_bytes = bytes_member(jwk, "e");
  const auto modulus = big_number(bytes_member(jwk, "n"));
  const auto exponent = big_number(exponent_bytes);
  const int bits = BN_num_bits(modulus.get());
  // With the exponent 1 anybody could sign.
  if (bits < kRsaBitsMin || bits > kRsaBitsMax || exponent_bytes.size() > kExponentBytesMax ||
      BN_is_odd(exponent.get()) == 0 || BN_is_one(exponent.get()) == 1)
    return nullptr;
  const Parameters builder(OSSL_PARAM_BLD_new());
  CHECK(builder != nullptr &&
        OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) == 1 &&
        OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) == 1);
  return key_from("RSA", builder);
}

PublicKey curve_key(const nlohmann::json& jwk, const std::string& curve) {
  const auto* const algorithm = std::ranges::find(kAlgorithms, curve, &Algorithm::family);
  if (algorithm == kAlgorithms.end() || curve == "RSA") return nullptr;
  const size_t size = algorithm->coordinate_bytes;
  const std::string x = bytes_member(jwk, "x");
  const std::string y = bytes_member(jwk, "y");
  const bool edwards = size == 0;
  if (text_member(jwk, "kty") != (edwards ? "OKP" : "EC") || x.empty() ||
      (!edwards && (x.size() != size || y.size() != size)))
    return nullptr;
  const std::string point = edwards ? x : '\x04' + x + y;  // SEC 1, uncompressed
  const Parameters builder(OSSL_PARAM_BLD_new());
  CHECK(builder != nullptr &&
        OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                         point.size()) == 1);
  if (edwards) return key_from("ED25519", builder);
  CHECK(OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(),
                                        0) == 1);
  return key_from("EC", builder);
}

bool is_for_signatures(const nlohmann::json& jwk) {
  return jwk.is_object() && (!jwk.contains("use") || text_member(jwk, "use") == "sig") &&
         (!jwk.contains("key_ops") ||
          std::ranges::count(string_list_member(jwk, "key_ops"), "verify") > 0);
}

// Converts a JWT's ECDSA signature, R then S, to DER for OpenSSL. Empty if the size is wrong.
std::string ecdsa_as_der(std::string_view bytes, size_t size) {
  if (bytes.size() != 2 * size) return {};
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  CHECK(pair != nullptr && ECDSA_SIG_set0(pair.get(), big_number(bytes.substr(0, size)).release(),
                                          big_number(bytes.substr(size)).release()) == 1);
  std::string out(static_cast<size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)), '\0');
  auto* next = reinterpret_cast<unsigned char*>(out.data());
  CHECK(i2d_ECDSA_SIG(pair.get(), &next) > 0);
  return out;
}

bool is_signed_by(EVP_PKEY* key, const Algorithm& algorithm, const Signature& signature) {
  const std::string bytes = algorithm.coordinate_bytes == 0
                                ? signature.bytes
                                : ecdsa_as_der(signature.bytes, algorithm.coordinate_bytes);
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  const bool good =
      context != nullptr && !bytes.empty() &&
      EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr, nullptr, key,
                              nullptr) == 1 &&
      (!algorithm.pss || (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
                          EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0)) &&
      EVP_DigestVerify(context.get(), octets(bytes), bytes.size(), octets(signature.signed_text),
                       signature.signed_text.size()) == 1;
  ERR_clear_error();  // a leftover error would be blamed on this thread's next TLS call
  return good;
}

}  // namespace

Result<void> check_algorithm(std::string_view algorithm) {
  if (std::ranges::count(kAlgorithms, algorithm, &Algorithm::name) > 0) return {};
  return fail(Code::kDenied,
              "the token's algorithm {} is not accepted; have the provider sign with RS256, "
              "PS256, ES256, their longer variants, or EdDSA",
              quoted_for_message(algorithm));
}

Result<JsonWebKeySet> JsonWebKeySet::read(std::string_view text) {
  TRY(document, read_object(text, "the key set"));
  const auto listed = document.find("keys");
  if (listed == document.end() || !listed->is_array() || listed->size() > kKeysMax)
    return fail(Code::kInvalid, "the key set must have an array of at most {} keys", kKeysMax);
  JsonWebKeySet out;
  for (const nlohmann::json& jwk : *listed) {
    if (!is_for_signatures(jwk)) continue;
    const bool rsa = text_member(jwk, "kty") == "RSA";
    const std::string family = rsa ? "RSA" : text_member(jwk, "crv");
    if (PublicKey key = rsa ? rsa_key(jwk) : curve_key(jwk, family))
      out.keys_.push_back({text_member(jwk, "kid"), family, text_member(jwk, "alg"), key});
  }
  ERR_clear_error();
  return out;
}

Result<void> JsonWebKeySet::verify(const Signature& signature) const {
  TRY_VOID(check_algorithm(signature.algorithm));
  const Algorithm& algorithm =
      *std::ranges::find(kAlgorithms, signature.algorithm, &Algorithm::name);
  const bool named = !signature.key_id.empty();
  size_t tried = 0;
  for (const Key& key : keys_) {
    if ((named && key.id != signature.key_id) || key.family != algorithm.family ||
        (!key.algorithm.empty() && key.algorithm != algorithm.name))
      continue;
    if (is_signed_by(key.key.get(), algorithm, signature)) return {};
    if (++tried == kKeysTriedMax) break;
  }
  if (named && std::ranges::count(keys_, signature.key_id, &Key::id) == 0)
    return fail(Code::kNotFound, "the provider publishes no usable key with the token's key id {}",
                quoted_for_message(signature.key_id));
  if (named && tried == 0)
    return fail(Code::kDenied, "the token's algorithm {} is not that of its key", algorithm.name);
  return fail(named ? Code::kDenied : Code::kNotFound, "the token's signature is wrong");
}

}  // namespace dogfs::oidc
