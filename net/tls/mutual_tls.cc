#include "net/tls/mutual_tls.h"

#include <openssl/ssl.h>

#include "core/base/check.h"
#include "core/crypto/signing.h"
#include "core/trust/certificate.h"
#include "net/tls/tls_socket.h"

namespace dogfs::net {
namespace {

void restrict_to_cluster_tls(SSL_CTX* context) {
  CHECK(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
  CHECK(SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1);
  CHECK(SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384") == 1);
  CHECK(SSL_CTX_set1_groups_list(context, "X25519") == 1);
  CHECK(SSL_CTX_set1_sigalgs_list(context, "ed25519") == 1);
  // Override the settings that the machine's openssl.cnf may have changed for other programs.
  CHECK(SSL_CTX_set1_client_sigalgs_list(context, "ed25519") == 1);
  SSL_CTX_clear_options(context, SSL_OP_NO_TLSv1_3);
  CHECK(SSL_CTX_set_num_tickets(context, 0) == 1);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_clear_options(context, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, MutualTls::kChainBytesMax);
  // Accept any chain here; the caller verifies it. OpenSSL still checks the handshake signature.
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(context, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
}

bool add_certificate(SSL_CTX* context, const std::string& der, bool own) {
  const unsigned char* bytes = crypto::bytes_of(der);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      d2i_X509(nullptr, &bytes, static_cast<long>(der.size())), X509_free);
  if (!certificate) return false;
  return own ? SSL_CTX_use_certificate(context, certificate.get()) == 1
             : SSL_CTX_add1_chain_cert(context, certificate.get()) == 1;
}

Result<std::shared_ptr<SSL_CTX>> context_with_certificate(const TlsIdentity& self) {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  CHECK(context != nullptr);
  restrict_to_cluster_tls(context.get());
  std::vector<std::string> chain = self.proof.chain;
  if (chain.empty()) chain.push_back(trust::certify_self(self.seed));
  bool usable = true;
  for (size_t i = 0; usable && i < chain.size(); ++i)
    usable = add_certificate(context.get(), chain[i], i == 0);
  if (!usable ||
      SSL_CTX_use_PrivateKey(context.get(), crypto::openssl_private_key(self.seed).get()) != 1)
    return fail(Code::kUnavailable, "cannot use this node's certificate: {}", take_tls_error());
  return context;
}

}  // namespace

Result<std::unique_ptr<TlsSocket>> MutualTls::wrap(Stream stream,
                                                   std::shared_ptr<const TlsIdentity> self,
                                                   bool accepts) {
  if (!self) return fail(Code::kUnavailable, "this node has no key for TLS");
  if (self != identity_) {
    TRY(context, context_with_certificate(*self));
    context_ = std::move(context);
    identity_ = std::move(self);
  }
  SSL* const session = SSL_new(context_.get());
  CHECK(session != nullptr);
  (accepts ? SSL_set_accept_state : SSL_set_connect_state)(session);
  return std::make_unique<TlsSocket>(operations_, std::move(stream), session, memory_,
                                     [](const std::string&) {});
}

Task<Result<void>> MutualTls::shake_hands(TlsSocket& socket) {
  co_await suspend(operations_, [&socket](OperationRef op) { socket.handshake(op); });
  co_return socket.record_peer_credentials();
}

Task<Result<Stream>> MutualTls::connect(Stream stream, std::shared_ptr<const TlsIdentity> self) {
  auto socket = wrap(std::move(stream), std::move(self), false);
  if (!socket) co_return std::unexpected(socket.error());
  if (auto done = co_await shake_hands(**socket); !done) co_return std::unexpected(done.error());
  co_return Stream(operations_, std::move(*socket));
}

Task<Result<Stream>> MutualTls::accept(Stream stream, std::shared_ptr<const TlsIdentity> self) {
  auto socket = wrap(std::move(stream), std::move(self), true);
  if (!socket) co_return std::unexpected(socket.error());
  if (auto done = co_await shake_hands(**socket); !done) co_return std::unexpected(done.error());
  co_return Stream(operations_, std::move(*socket));
}

}  // namespace dogfs::net
