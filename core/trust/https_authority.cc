#include "core/trust/https_authority.h"

#include <algorithm>
#include <memory>
#include <ranges>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "core/base/check.h"
#include "core/crypto/mac.h"
#include "core/trust/certificate.h"

namespace dogfs::trust {
namespace {

constexpr size_t kHttpsNamesMax = 100;
constexpr int64_t kBackdatedSeconds = 86'400;  // for clocks that are behind the cluster's
// Some clients refuse a certificate that lasts for more than 825 days.
constexpr int64_t kClockDoubtSecondsMax = 730 * kBackdatedSeconds;

bool is_ip_address(const std::string& name) {
  if (name.find_first_not_of("0123456789abcdefABCDEF.:") != name.npos) return false;
  const std::unique_ptr<ASN1_OCTET_STRING, decltype(&ASN1_OCTET_STRING_free)> address(
      a2i_IPADDRESS(name.c_str()), ASN1_OCTET_STRING_free);
  return address != nullptr;
}

bool is_dns_name(std::string_view name) {
  constexpr std::string_view kLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  constexpr size_t kNameMax = 253;
  constexpr size_t kLabelMax = 63;
  if (name.starts_with("*.")) name.remove_prefix(2);
  return !name.empty() && name.size() <= kNameMax &&
         std::ranges::all_of(std::views::split(name, '.'), [&](const auto& part) {
           const std::string_view label(part);
           return !label.empty() && label.size() <= kLabelMax &&
                  label.find_first_not_of(kLetters) == label.npos;
         });
}

// A certificate that is not signed yet.
class HttpsDraft {
 public:
  HttpsDraft(crypto::OpenSslKey key, const std::string& name, const crypto::Key& nonce)
      : key_(std::move(key)) {
    uint64_t serial = 0;
    const crypto::Key drawn = crypto::derive(crypto::view(nonce), "DogFS serial number", name);
    for (const uint8_t byte : std::span(drawn).first(sizeof serial)) serial = serial << 8U | byte;
    CHECK(get() != nullptr && X509_set_version(get(), X509_VERSION_3) == 1 &&
          ASN1_INTEGER_set_uint64(X509_get_serialNumber(get()), serial | 1U) == 1 &&
          X509_set_pubkey(get(), key_.get()) == 1 &&
          X509_NAME_add_entry_by_NID(X509_get_subject_name(get()), NID_commonName, MBSTRING_ASC,
                                     crypto::bytes_of(name), -1, -1, 0) == 1);
    extend(NID_subject_key_identifier, "hash");
    extend(NID_ext_key_usage, "serverAuth");
  }

  X509* get() const { return certificate_.get(); }

  void extend(int kind, const std::string& value, X509* issuer = nullptr) const {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer, get(), nullptr, nullptr, 0);
    X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
    CHECK(extension != nullptr && X509_add_ext(get(), extension, -1) == 1);
    X509_EXTENSION_free(extension);
  }

  std::string pem_signed_by(const HttpsDraft& issuer) const {
    CHECK(X509_set_issuer_name(get(), X509_get_subject_name(issuer.get())) == 1);
    if (&issuer != this) extend(NID_authority_key_identifier, "keyid:always", issuer.get());
    const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
    CHECK(X509_sign(get(), issuer.key_.get(), EVP_sha256()) > 0 &&
          PEM_write_bio_X509(out.get(), get()) == 1);
    char* text = nullptr;
    const auto size = static_cast<size_t>(BIO_get_mem_data(out.get(), &text));
    return {text, size};
  }

 private:
  crypto::OpenSslKey key_;
  std::unique_ptr<X509, decltype(&X509_free)> certificate_{X509_new(), X509_free};
};

HttpsDraft draft_https_authority(const crypto::Key& seed, const crypto::Key& nonce) {
  const Fingerprint native = fingerprint_of(crypto::public_key(seed));
  HttpsDraft made(https_key(seed),
                  "DogFS HTTPS " + crypto::to_hex(crypto::view(native).substr(0, 16)), nonce);
  CHECK(ASN1_TIME_set_string_X509(X509_getm_notBefore(made.get()), "20000101000000Z") == 1 &&
        ASN1_TIME_set_string_X509(X509_getm_notAfter(made.get()), "99991231235959Z") == 1);
  made.extend(NID_basic_constraints, "critical,CA:TRUE");
  made.extend(NID_key_usage, "critical,keyCertSign");
  return made;
}

Result<crypto::OpenSslKey> read_https_key(std::string_view der) {
  const unsigned char* in = crypto::bytes_of(der);
  crypto::OpenSslKey key(d2i_PUBKEY(nullptr, &in, static_cast<long>(der.size())));
  constexpr int kP256InfoBytes = 91;
  const bool sound = key && EVP_PKEY_parameters_eq(key.get(), https_key({}).get()) == 1 &&
                     i2d_PUBKEY(key.get(), nullptr) == kP256InfoBytes;
  ERR_clear_error();
  if (!sound) return fail(Code::kInvalid, "a gateway's key for HTTPS must be of the curve P-256");
  return key;
}

}  // namespace

// An ECPrivateKey of RFC 5915, to which OpenSSL adds the public half. Without its top bit the
// scalar is below the order of the curve.
crypto::OpenSslKey https_key(const crypto::Key& seed) {
  crypto::Key scalar = crypto::derive(crypto::view(seed), "DogFS HTTPS key");
  scalar[0] &= 0x7fU;
  const std::string der = *crypto::from_hex(
      "30310201010420" + crypto::to_hex(crypto::view(scalar)) + "a00a06082a8648ce3d030107");
  const unsigned char* in = crypto::bytes_of(der);
  crypto::OpenSslKey key(d2i_PrivateKey(EVP_PKEY_EC, nullptr, &in, static_cast<long>(der.size())));
  CHECK(key != nullptr);
  return key;
}

std::string https_public_key(const crypto::Key& seed) {
  const crypto::OpenSslKey key = https_key(seed);
  std::string der(static_cast<size_t>(i2d_PUBKEY(key.get(), nullptr)), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  CHECK(i2d_PUBKEY(key.get(), &out) > 0);
  return der;
}

Result<void> check_https_names(std::span<const std::string> names) {
  if (names.empty() || names.size() > kHttpsNamesMax)
    return fail(Code::kInvalid, "a certificate has 1 to {} names, not {}", kHttpsNamesMax,
                names.size());
  for (const std::string& name : names)
    if (!is_ip_address(name) && !is_dns_name(name))
      return fail(Code::kInvalid,
                  "{:?} is no host name or IP address; write it in ASCII, without a scheme or port",
                  name);
  return {};
}

std::string https_authorities(const HttpsIssuer& issuer) {
  std::string pem;
  for (const crypto::Key& seed : std::views::reverse(issuer.seeds)) {
    const HttpsDraft authority = draft_https_authority(seed, issuer.nonce);
    pem += authority.pem_signed_by(authority);
  }
  return pem;
}

Result<std::string> certify_gateway(const HttpsIssuer& issuer, std::string_view public_key,
                                    std::span<const std::string> names) {
  TRY_VOID(check_https_names(names));
  TRY(key, read_https_key(public_key));
  HttpsDraft subject(std::move(key), "DogFS gateway", issuer.nonce);
  const int64_t now = issuer.now.seconds();
  const int64_t from =
      std::clamp(issuer.earliest.value_or(issuer.now).seconds(), now - kClockDoubtSecondsMax, now);
  CHECK(ASN1_TIME_set(X509_getm_notBefore(subject.get()), from - kBackdatedSeconds) != nullptr &&
        ASN1_TIME_set(X509_getm_notAfter(subject.get()), now + to_ms(kHttpsLifetime) / 1000) !=
            nullptr);
  std::string list;
  for (const std::string& name : names)
    list +=
        fmt::format("{}{}:{}", list.empty() ? "" : ",", is_ip_address(name) ? "IP" : "DNS", name);
  subject.extend(NID_subject_alt_name, list);
  subject.extend(NID_basic_constraints, "critical,CA:FALSE");
  subject.extend(NID_key_usage, "critical,digitalSignature");
  std::string chain;
  for (const crypto::Key& seed : std::views::reverse(issuer.seeds)) {
    HttpsDraft authority = draft_https_authority(seed, issuer.nonce);
    chain += subject.pem_signed_by(authority);
    subject = std::move(authority);
  }
  return chain;
}

}  // namespace dogfs::trust
