#include "core/trust/certificate.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <optional>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "core/base/check.h"
#include "core/base/sha256.h"
#include "core/crypto/signing.h"

namespace dogfs::trust {
namespace {

using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

constexpr std::string_view kFingerprintPrefix = "sha256:";
// The bytes before an Ed25519 key in a SubjectPublicKeyInfo (RFC 8410, section 10.1).
constexpr std::string_view kKeyInfoHead{"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00", 12};
constexpr size_t kCommonNameMax = 64;  // RFC 5280, ub-common-name

void add_name(X509_NAME* name, int field, std::string_view text) {
  CHECK(X509_NAME_add_entry_by_NID(name, field, MBSTRING_ASC, crypto::bytes_of(text),
                                   static_cast<int>(text.size()), -1, 0) == 1);
}

std::string common_name(std::string_view name) {
  std::string text(name.empty() ? "unnamed" : name.substr(0, kCommonNameMax));
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

std::string name_of_key(const crypto::Key& key) {
  return "DogFS " + crypto::to_hex(crypto::view(fingerprint_of(key)).substr(0, 16));
}

void add_extension(X509* certificate, int kind, const char* value) {
  X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, nullptr, kind, value);
  CHECK(extension != nullptr && X509_add_ext(certificate, extension, -1) == 1);
  X509_EXTENSION_free(extension);
}

// Builds a certificate that still lacks the subject's name and the signature.
Certificate draft_certificate(const crypto::Key& issuer, const crypto::Key& key, bool authority) {
  Certificate made(X509_new(), X509_free);
  X509* const certificate = made.get();
  uint64_t serial = 0;
  for (const char byte : crypto::view(fingerprint_of(key)).substr(0, sizeof(serial)))
    serial = serial << 8U | static_cast<uint8_t>(byte);
  CHECK(certificate != nullptr && X509_set_version(certificate, X509_VERSION_3) == 1 &&
        ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1U) == 1 &&
        ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1 &&
        ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1 &&
        X509_set_pubkey(certificate, crypto::openssl_public_key(key).get()) == 1);
  add_name(X509_get_issuer_name(certificate), NID_commonName, name_of_key(issuer));
  add_extension(certificate, NID_basic_constraints,
                authority ? "critical,CA:TRUE" : "critical,CA:FALSE");
  add_extension(certificate, NID_key_usage,
                authority ? "critical,keyCertSign" : "critical,digitalSignature");
  return made;
}

std::string signed_by(const crypto::Key& seed, const Certificate& certificate) {
  CHECK(X509_sign(certificate.get(), crypto::openssl_private_key(seed).get(), nullptr) > 0);
  std::string der(static_cast<size_t>(i2d_X509(certificate.get(), nullptr)), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  CHECK(i2d_X509(certificate.get(), &out) > 0);
  return der;
}

std::string certify_key(const crypto::Key& issuer_seed, const crypto::Key& key, bool authority) {
  const Certificate certificate =
      draft_certificate(crypto::public_key(issuer_seed), key, authority);
  add_name(X509_get_subject_name(certificate.get()), NID_commonName, name_of_key(key));
  return signed_by(issuer_seed, certificate);
}

// Errors that are left on OpenSSL's queue would be taken for those of TLS on this thread.
std::unexpected<Error> invalid_certificate_error(std::string_view why) {
  ERR_clear_error();
  return fail(Code::kDenied, "{}", why);
}

struct Parsed {
  Certificate certificate;
  crypto::Key key;
};

Result<Parsed> parse(std::string_view der) {
  const unsigned char* in = crypto::bytes_of(der);
  Parsed parsed{{d2i_X509(nullptr, &in, static_cast<long>(der.size())), X509_free}, {}};
  if (!parsed.certificate || in != crypto::bytes_of(der) + der.size())
    return invalid_certificate_error("a certificate cannot be read");
  const EVP_PKEY* const key = X509_get0_pubkey(parsed.certificate.get());
  size_t length = parsed.key.size();
  if (key == nullptr || EVP_PKEY_get_base_id(key) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key, parsed.key.data(), &length) != 1)
    return invalid_certificate_error("a certificate has no Ed25519 key");
  return parsed;
}

std::string_view subject_field(const Parsed& parsed, int field) {
  const X509_NAME* const name = X509_get_subject_name(parsed.certificate.get());
  const int at = X509_NAME_get_index_by_NID(name, field, -1);
  if (at < 0) return {};
  const ASN1_STRING* const text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at));
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<size_t>(ASN1_STRING_length(text))};
}

Result<Principal> server_of(const Parsed& parsed) {
  Principal server{.key = parsed.key,
                   .name = common_name(subject_field(parsed, NID_commonName)),
                   .pinned = true};
  for (const Role role : {Role::kMetadata, Role::kChunk})
    if (subject_field(parsed, NID_organizationalUnitName) == role_name(role)) server.role = role;
  const std::string_view node = subject_field(parsed, NID_serialNumber);
  if (server.role == Role::kUnchecked ||
      std::from_chars(node.begin(), node.end(), server.node.value).ec != std::errc())
    return invalid_certificate_error("it has no certificate of a DogFS server");
  return server;
}

// The parsed fields of a certificate that the checks need.
struct CertificateFields {
  crypto::Key key;
  bool authority = false;
  Result<Principal> server;
  std::optional<crypto::Key> signer;  // the issuer's key, once the signature has been verified
};

// Parses a certificate through a cache: OpenSSL needs 0.3 ms for each, and every connection shows
// the same few. The cached fields depend only on the bytes, and hold no secret.
Result<std::shared_ptr<CertificateFields>> facts_of(std::string_view der) {
  constexpr size_t kKeptMax = 1024;
  constexpr size_t kKeptBytesMax = 2048;  // the largest certificate that is cached
  thread_local std::map<std::string, std::shared_ptr<CertificateFields>, std::less<>> kept;
  if (const auto found = kept.find(der); found != kept.end()) return found->second;
  TRY(parsed, parse(der));
  auto facts = std::make_shared<CertificateFields>(CertificateFields{
      parsed.key, X509_check_ca(parsed.certificate.get()) == 1, server_of(parsed), std::nullopt});
  if (kept.size() >= kKeptMax) kept.clear();
  if (der.size() <= kKeptBytesMax) kept.emplace(der, facts);
  return facts;
}

bool is_signed_by(std::string_view der, CertificateFields& facts, const crypto::Key& issuer) {
  if (facts.signer == issuer) return true;
  const auto parsed = parse(der);
  if (!parsed ||
      X509_verify(parsed->certificate.get(), crypto::openssl_public_key(issuer).get()) != 1)
    return false;
  facts.signer = issuer;
  return true;
}

}  // namespace

Fingerprint fingerprint_of(const crypto::Key& key) {
  return Sha256::of(std::string(kKeyInfoHead).append(crypto::view(key))).bytes;
}

std::string fingerprint_text(const Fingerprint& fingerprint) {
  return std::string(kFingerprintPrefix) + crypto::to_hex(crypto::view(fingerprint));
}

Result<Fingerprint> parse_fingerprint(std::string_view text) {
  if (text.starts_with(kFingerprintPrefix)) text.remove_prefix(kFingerprintPrefix.size());
  if (const auto fingerprint = crypto::key_from(crypto::from_hex(text).value_or("")))
    return *fingerprint;
  return fail(Code::kInvalid,
              "a fingerprint is sha256: and 64 hexadecimal digits; dogfs admin security shows it");
}

std::string certify_authority(const crypto::Key& issuer_seed, const crypto::Key& key) {
  return certify_key(issuer_seed, key, true);
}

std::string certify_self(const crypto::Key& seed) {
  return certify_key(seed, crypto::public_key(seed), false);
}

std::string certify_server(const crypto::Key& issuer_seed, const Principal& server) {
  const Certificate certificate =
      draft_certificate(crypto::public_key(issuer_seed), server.key.value_or(crypto::Key{}), false);
  X509_NAME* const subject = X509_get_subject_name(certificate.get());
  add_name(subject, NID_organizationalUnitName, role_name(server.role));
  add_name(subject, NID_serialNumber, std::to_string(server.node.value));
  add_name(subject, NID_commonName, common_name(server.name));
  return signed_by(issuer_seed, certificate);
}

Result<crypto::Key> certified_key(std::string_view certificate) {
  const auto facts = facts_of(certificate);
  if (!facts) return fail(Code::kInvalid, "{}", facts.error().message);
  return (*facts)->key;
}

Result<CertifiedSubject> verify_chain(std::span<const std::string> chain,
                                      std::span<const Fingerprint> authorities) {
  if (chain.size() < 2) return invalid_certificate_error("it has no certificate from an authority");
  TRY(subject, facts_of(chain.front()));
  if (!subject->server) return fail(subject->server.error());
  CertifiedSubject certified{.server = *subject->server};
  for (size_t i = 1; i < chain.size() && i <= kAuthoritiesMax; ++i) {
    TRY(issuer, facts_of(chain[i]));
    if (!issuer->authority)
      return invalid_certificate_error("its certificate was signed by a key that is no authority");
    if (!is_signed_by(chain[i - 1], *subject, issuer->key))
      return invalid_certificate_error("the signature of its certificate is wrong");
    if (i == 1) certified.issuer = issuer->key;
    if (std::ranges::count(authorities, fingerprint_of(issuer->key)) > 0) {
      certified.anchor = issuer->key;
      return certified;
    }
    subject = std::move(issuer);
  }
  return invalid_certificate_error(
      "its certificate is of another cluster, or of a retired authority");
}

}  // namespace dogfs::trust
