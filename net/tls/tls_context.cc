#include "net/tls/tls_context.h"

#include <array>
#include <mutex>
#include <optional>
#include <utility>

#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include "core/base/check.h"
#include "net/tls/pem_file.h"
#include "net/tls/tls_socket.h"

namespace dogfs::net {
namespace {

std::shared_ptr<SSL_CTX> new_context() {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  CHECK(context != nullptr && SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) == 1);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);  // tickets cost no memory
  // Else OpenSSL asks for a passphrase on the terminal.
  SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return -1; });
  return context;
}

// The threads of a program share their keys, so that any of them resumes a session. New files get
// new keys.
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

// Through links, as certbot and Kubernetes change those.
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
  use_shared_ticket_keys(context.get(), loaded_);
  context_ = std::move(context);
  return {};
}

Stream TlsServer::secure(Stream stream) {
  if (stamp() != loaded_) {
    if (const auto loaded = load())
      env_.log().info("tls: {} was changed, and is used from now on", certificate_);
    else
      env_.log().warning("tls: the old certificate stays in use: {}", loaded.error());
  }
  SSL* session = SSL_new(context_.get());
  CHECK(session != nullptr);
  SSL_set_accept_state(session);
  const auto failed = [this](const std::string& why) { env_.log().debug("tls: {}", why); };
  return {env_.operations(),
          std::make_unique<TlsSocket>(env_.operations(), std::move(stream), session, failed)};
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
  if (loaded == 1) return {};
  return fail(Code::kInvalid, "cannot use the certificates in {}: {}; give a file in PEM",
              authorities, take_tls_error());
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
  return {env_.operations(),
          std::make_unique<TlsSocket>(env_.operations(), std::move(stream), session, failed)};
}

}  // namespace dogfs::net
