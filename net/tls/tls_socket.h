#pragma once
// TlsSocket: TLS by OpenSSL on top of a TlsTransport. Unless handshake() is called, the handshake
// is part of the first read or write, so the limits on those bound it, too. It is not
// asio::ssl::stream, which needs timers and an executor of Asio's own. It may be destroyed at any
// time; one thread.

#include <functional>
#include <memory>
#include <optional>

#include "core/env/network.h"
#include "net/tls/tls_memory.h"

struct ssl_st;

namespace dogfs::net {

class TlsSocket final : public Socket {
 public:
  // The plaintext size of a record. It is not a multiple of a page: see "Offsets" in the README.
  // Together with the content-type byte, it is a multiple of OpenSSL's 96-byte AES-GCM step.
  static constexpr size_t kRecordBytes = 170 * 96 - 1;

  // Takes over `session`, which is set to accept or to connect. `failed` gets any fatal TLS error.
  // The socket of `stream` is a TlsTransport.
  TlsSocket(Operations& operations, Stream stream, ssl_st* session,
            std::shared_ptr<TlsMemory> memory, std::function<void(std::string)> failed);
  ~TlsSocket() override;

  void read(asio::mutable_buffer into, OperationRef op) override;
  void write(std::span<const asio::const_buffer> from, OperationRef op) override;
  // Never waits. Encrypted records are final, so the next write must resume where this write ends.
  size_t write_at_once(std::span<const asio::const_buffer> from) override;
  size_t room(size_t unsent_max) override;
  void wait_for_room(OperationRef op) override;
  void close() override;
  Address peer() const override;
  bool is_local() const override;
  const TlsProof* proof() const override { return proof_ ? &*proof_ : nullptr; }

  // Completes without an error, when the handshake is done or has failed.
  void handshake(OperationRef op);
  // Call it after handshake(): stores the peer's certificates for proof(). If the handshake failed,
  // returns kUnavailable with the reason.
  Result<void> record_peer_credentials();

 private:
  struct State;
  std::shared_ptr<State> state_;
  std::optional<TlsProof> proof_;
};

// Returns the first error in this thread's OpenSSL error queue, and clears the queue.
std::string take_tls_error();

}  // namespace dogfs::net
