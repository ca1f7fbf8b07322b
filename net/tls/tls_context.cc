#include "net/tls/tls_context.h"

#include <algorithm>
#include <array>
#include <mutex>
#include <optional>
#include <utility>

#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include "core/base/check.h"
#include "net/tls/certificate_dates.h"
#include "net/tls/pem_file.h"
#include "net/tls/tls_socket.h"

namespace dogfs::net {
namespace {

std::shared_ptr<SSL_CTX> new_context() {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  CHECK(context != nullptr && SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) == 1);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);  // resume by tickets only
  // Fail on encrypted keys; by default OpenSSL would prompt for a passphrase on the terminal.
  SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return -1; });
  return context;
}

// All threads share the session ticket keys, so that any thread can resume a session. New
// certificate files get new keys.
void use_shared_ticket_keys(SSL_CTX* context, const std::string& files) {
  static std::mutex mutex;
  static std::optional<std::string> keyed_files;
  static std::array<unsigned char, 80> keys{};  // a name, and the keys of HMAC and AES
  const std::scoped_lock lock(mutex);
  if (std::exchange(keyed_files, files) != files)
    CHECK(RAND_priv_bytes(keys.data(), keys.size()) == 1);
  CHECK(SSL_CTX_set_tlsext_ticket_keys(context, keys.data(), keys.size()) == 1);
}

}  // namespace

// Follows symbolic links, because certbot and Kubernetes renew certificates by changing links.
std::string TlsServer::stamp() const {
  std::string out;
  for (const std::string* path : {&certificate_, &key_})
    if (struct stat file{}; ::stat(path->c_str(), &file) == 0)
      out += fmt::format("{} {} {} {};", file.st_ino, file.st_size, file.st_ctim.tv_sec,
                         file.st_ctim.tv_nsec);
  return out;
}

Result<void> TlsServer::load() {
  loaded_ = stamp();
  TRY(certificate_pem, PemFile::open(certificate_));
  TRY(key_pem, PemFile::open(key_));
  auto context = new_context();
  if (SSL_CTX_use_certificate_chain_file(context.get(), certificate_pem.path()) != 1)
    return fail(Code::kInvalid, "cannot use the certificate {}: {}; give a file in PEM",
                certificate_, take_tls_error());
  if (SSL_CTX_use_PrivateKey_file(context.get(), key_pem.path(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return fail(Code::kInvalid,
                "cannot use the key {}: {}; give the key of {} in PEM, without a passphrase", key_,
                take_tls_error(), certificate_);
  return adopt(std::move(context), "the certificate " + certificate_, loaded_);
}

Result<void> TlsServer::use(const std::string& chain, EVP_PKEY* key, const std::string& series) {
  auto context = new_context();
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(chain.c_str(), -1),
                                                       BIO_free);
  bool sound = true;
  for (bool first = true; sound && BIO_eof(text.get()) == 0; first = false) {
    X509* const read = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr);
    sound = read != nullptr && (first ? SSL_CTX_use_certificate(context.get(), read)
                                      : SSL_CTX_add1_chain_cert(context.get(), read)) == 1;
    X509_free(read);
  }
  if (!sound || SSL_CTX_use_PrivateKey(context.get(), key) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return fail(Code::kInvalid, "cannot use the new certificate: {}", take_tls_error());
  return adopt(std::move(context), "the new certificate", series);
}

// Installs a certificate chain. Only the leaf and its issuer must be within their dates, because
// clients may have their own path for the rest.
Result<void> TlsServer::adopt(std::shared_ptr<SSL_CTX> context, const std::string& name,
                              const std::string& series) {
  const int64_t now = env_.wall_now().seconds();
  const auto chain = dates_of_chain(context.get());
  for (size_t i = 0; i < chain.size(); ++i) {
    const auto valid =
        chain[i].check(now, i == 0 ? name : fmt::format("issuer {} in the chain of {}", i, name));
    if (!valid && i >= 2) env_.log().warning("tls: {}", valid.error().message);
    if (valid || i >= 2) continue;
    if (now < chain[i].begins && !certificate_.empty()) retry_at_ = chain[i].begins;
    return fail(valid.error());
  }
  use_shared_ticket_keys(context.get(), series);
  context_ = std::move(context);
  begins_ = chain.front().begins;
  expires_ = std::ranges::min(chain, {}, &CertificateDates::ends).ends;
  expiry_logged_ = now > expires_;
  return {};
}

void TlsServer::refresh() {
  const int64_t now = env_.wall_now().seconds();
  if (stamp() != loaded_ || (retry_at_ && now >= *retry_at_)) {
    retry_at_.reset();
    if (const auto loaded = load())
      env_.log().info("tls: {} was changed, and is used from now on", certificate_);
    else
      env_.log().warning("tls: the old certificate stays in use: {}", loaded.error());
  }
  if (now > expires_ && !std::exchange(expiry_logged_, true))
    env_.log().warning("tls: the certificate in use has expired, and clients refuse it; renew it");
}

Stream TlsServer::secure(Stream stream) {
  refresh();
  SSL* session = SSL_new(context_.get());
  CHECK(session != nullptr);
  SSL_set_accept_state(session);
  const auto failed = [this](const std::string& why) { env_.log().debug("tls: {}", why); };
  return {env_.operations(), std::make_unique<TlsSocket>(env_.operations(), std::move(stream),
                                                         session, memory_, failed)};
}

Result<void> TlsClient::load(const std::string& authorities) {
  context_ = new_context();
  SSL_CTX_set_verify(context_.get(), SSL_VERIFY_PEER, nullptr);
  // Each certificate of the file is trusted, also an intermediate authority without its root.
  if (!authorities.empty())
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context_.get()), X509_V_FLAG_PARTIAL_CHAIN);
  TRY(pem, PemFile::open(authorities));
  const int loaded = authorities.empty() ? SSL_CTX_set_default_verify_paths(context_.get())
                                         : SSL_CTX_load_verify_file(context_.get(), pem.path());
  if (loaded == 1) return authorities.empty() ? Result<void>() : check_dates(authorities);
  return fail(Code::kInvalid, "cannot use the certificates in {}: {}; give a file in PEM",
              authorities, take_tls_error());
}

// One valid certificate suffices: a CA bundle may keep expired authorities beside their successors.
Result<void> TlsClient::check_dates(const std::string& authorities) {
  Result<void> valid;
  for (const CertificateDates& dates : dates_of_authorities(context_.get())) {
    valid = dates.check(env_.wall_now().seconds(), "the certificate in " + authorities);
    if (valid) expires_ = std::min(dates.ends, expires_.value_or(dates.ends));
  }
  return expires_ ? Result<void>() : valid;
}

Stream TlsClient::secure(Stream stream) {
  SSL* session = SSL_new(context_.get());
  CHECK(session != nullptr);
  SSL_set_connect_state(session);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host_.c_str()) != 1) {
    CHECK(SSL_set1_host(session, host_.c_str()) == 1);
    SSL_set_tlsext_host_name(session, host_.c_str());
  }
  const auto failed = [this](std::string why) { failure_ = std::move(why); };
  return {env_.operations(), std::make_unique<TlsSocket>(env_.operations(), std::move(stream),
                                                         session, memory_, failed)};
}

}  // namespace dogfs::net
