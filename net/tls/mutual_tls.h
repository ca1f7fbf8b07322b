#pragma once
// MutualTls: the TLS of the cluster's own ports, for one process: version 1.3 only, with Ed25519
// keys on both sides. It proves that the peer holds its key and leaves the check of the
// certificates to its caller. It outlives its handshakes, but not necessarily its streams. One
// thread.

#include <memory>

#include "core/env/network.h"
#include "net/tls/tls_memory.h"

struct ssl_ctx_st;

namespace dogfs::net {

class TlsSocket;

class MutualTls {
 public:
  // The first byte of a TLS handshake record (RFC 8446, 5.1).
  static constexpr char kFirstByte = 22;
  static constexpr size_t kChainBytesMax = 32 << 10;

  explicit MutualTls(Operations& operations) : operations_(operations) {}

  // Both return when the handshake is done, or fail with kUnavailable. A client may show no
  // certificate: its stream then has no proof.
  Task<Result<Stream>> connect(Stream stream, std::shared_ptr<const TlsIdentity> self);
  Task<Result<Stream>> accept(Stream stream, std::shared_ptr<const TlsIdentity> self);

 private:
  Result<std::unique_ptr<TlsSocket>> wrap(Stream stream, std::shared_ptr<const TlsIdentity> self,
                                          bool accepts);
  Task<Result<void>> shake_hands(TlsSocket& socket);

  Operations& operations_;
  std::shared_ptr<const TlsIdentity> identity_;  // the identity that context_ was built for
  std::shared_ptr<ssl_ctx_st> context_;
  std::shared_ptr<TlsMemory> memory_ = std::make_shared<TlsMemory>();
};

}  // namespace dogfs::net
