#pragma once
// Network: connect and listen, giving byte streams. In one world TCP, in the other an in-memory
// network with latency, partitions and resets.
//
// A Stream models Asio's AsyncReadStream and AsyncWriteStream, so asio::async_read, async_write and
// Boost.Beast work on it in both worlds. It belongs to one node and is closed when destroyed. One
// read and one write may be under way at a time. After a timed-out or cancelled read or write
// close it: part of a message may have been taken.

#include <array>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/async_result.hpp>
#include <boost/asio/buffer.hpp>

#include "core/base/error.h"
#include "core/crypto/key.h"
#include "core/env/operations.h"

namespace dogfs {

struct Address {
  std::string host;
  uint16_t port = 0;

  // "host:port"; kInvalid for anything else.
  static Result<Address> parse(std::string_view text);
  std::string to_string() const;
  auto operator<=>(const Address&) const = default;
};

// What a side shows in TLS. Whether a certificate counts is for core/trust to say: a world only
// makes sure that each side has the private half of the key that it shows.
struct TlsProof {
  crypto::Key key{};  // Ed25519, public
  // X.509 in DER, the certificate of the key first. Where there is none, the real world shows one
  // that the key signed itself.
  std::vector<std::string> chain;
  bool operator==(const TlsProof&) const = default;
};

struct TlsIdentity {
  crypto::Key seed{};  // the private key
  TlsProof proof;
};

// What a world implements of a stream. Memory lent to read and write may be touched only while the
// operation is pending. Failures are Asio errors: eof, connection_reset, broken_pipe, timed_out,
// operation_aborted (cancelled or closed here).
class Socket {
 public:
  virtual ~Socket() = default;  // closes
  // Completes with at least one byte (an empty buffer: zero, at once).
  virtual void read(asio::mutable_buffer into, OperationRef op) = 0;
  // Gathers; completes with how many bytes were taken, at least one.
  virtual void write(std::span<const asio::const_buffer> from, OperationRef op) = 0;
  // Takes the bytes that it can without waiting, and says how many. It may always take none; then
  // write() waits, or tells the error. No write may be under way.
  virtual size_t write_at_once(std::span<const asio::const_buffer> /*from*/) { return 0; }
  // Ends the connection in order: the peer reads what was sent, then eof.
  virtual void close() = 0;
  virtual Address peer() const = 0;
  // What the peer showed in TLS; null without TLS, or if it showed nothing.
  virtual const TlsProof* proof() const { return nullptr; }
  // Both ends have the same IP address, so the bytes cross no network.
  virtual bool is_local() const { return false; }
  // About how many bytes writes would take now without waiting; not 0 if they would fail. From now
  // on a kernel accepts `unsent_max` bytes that it cannot send yet (0: its default). So with 1
  // there is room only when all is sent.
  virtual size_t room(size_t unsent_max) = 0;
  // Completes when there is room. No write may be under way, and with TLS no read. Cancelling it
  // harms nothing.
  virtual void wait_for_room(OperationRef op) = 0;
};

class Stream {
 public:
  using executor_type = asio::any_io_executor;
  static constexpr size_t kGatherMax = 16;

  Stream() = default;
  Stream(Operations& operations, std::unique_ptr<Socket> socket)
      : operations_(&operations), socket_(std::move(socket)) {}

  executor_type get_executor() const noexcept { return operations_->executor(); }
  bool is_open() const { return socket_ != nullptr; }
  Address peer() const { return socket_->peer(); }
  const TlsProof* proof() const { return socket_->proof(); }
  bool is_local() const { return socket_->is_local(); }
  Socket& socket() { return *socket_; }
  // For a world that puts a socket of its own around this one.
  std::unique_ptr<Socket> release() { return std::move(socket_); }
  // Pending operations end with operation_aborted.
  void close() {
    if (socket_) socket_->close();
  }

  template <class Buffers, class Token>
  auto async_read_some(const Buffers& buffers, Token&& token) {
    asio::mutable_buffer into;  // the first that is not empty: short reads are allowed
    for (auto i = asio::buffer_sequence_begin(buffers);
         i != asio::buffer_sequence_end(buffers) && into.size() == 0; ++i)
      into = *i;
    return initiate<void(error_code, size_t)>(
        *operations_, std::forward<Token>(token),
        [socket = socket_.get(), into](OperationRef op) { socket->read(into, op); });
  }

  template <class Buffers, class Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    std::array<asio::const_buffer, kGatherMax> from;
    size_t count = 0;
    for (auto i = asio::buffer_sequence_begin(buffers);
         i != asio::buffer_sequence_end(buffers) && count < from.size(); ++i)
      if (const asio::const_buffer buffer = *i; buffer.size() > 0) from[count++] = buffer;
    return initiate<void(error_code, size_t)>(
        *operations_, std::forward<Token>(token),
        [socket = socket_.get(), from, count](OperationRef op) {
          socket->write(std::span(from).first(count), op);
        });
  }

  size_t write_at_once(std::span<const asio::const_buffer> from) {
    return socket_->write_at_once(from);
  }

  size_t room(size_t unsent_max) { return socket_->room(unsent_max); }
  void wait_for_room(OperationRef op) { socket_->wait_for_room(op); }
  template <class Token>
  auto async_wait_for_room(Token&& token) {
    return initiate<void(error_code)>(
        *operations_, std::forward<Token>(token),
        [socket = socket_.get()](OperationRef op) { socket->wait_for_room(op); });
  }

 private:
  Operations* operations_ = nullptr;
  std::unique_ptr<Socket> socket_;
};

class Listener {
 public:
  virtual ~Listener() = default;  // stops listening; waiting connections are reset
  // The next connection. Errors: kClosed after the listener was stopped, kIo. May be cancelled.
  virtual Task<Result<Stream>> accept() = 0;
  // With the real port where 0 was asked for.
  virtual Address address() const = 0;
};

class Network {
 public:
  virtual ~Network() = default;
  // Whether connect() would begin without waiting for a name server.
  virtual bool knows(const std::string& /*host*/) const { return true; }
  // Waits for the name server until knows(host). The look-up goes on if its caller gives up.
  // Errors: kUnavailable, with the name and the cause.
  virtual Task<Result<void>> resolve(std::string /*host*/) { co_return Result<void>(); }
  // Errors: kUnavailable (refused, unreachable, name not found). Waits as long as the network does:
  // give it a limit with within().
  virtual Task<Result<Stream>> connect(Address address) = 0;
  // Errors: kExists (the address is in use), kUnavailable (not an address of this node,
  // or not yet), kInvalid (no address at all).
  virtual Result<std::unique_ptr<Listener>> listen(Address address) = 0;
  // Mutual TLS 1.3 on a stream that was just connected; returns when the handshake is done. Errors:
  // kUnavailable. Give it a limit with within(). An identity is never changed, only replaced, so a
  // world may keep what it prepared for it.
  virtual Task<Result<Stream>> start_tls(Stream stream,
                                         std::shared_ptr<const TlsIdentity> self) = 0;
  // The same for a stream that was accepted, if its first byte is that of TLS. Any other stream is
  // returned with all its bytes still to be read. `self` is asked only for TLS.
  using IdentitySource = std::function<std::shared_ptr<const TlsIdentity>()>;
  virtual Task<Result<Stream>> accept_tls(Stream stream, IdentitySource self) = 0;
  // How many connections a server may keep, so that the node has descriptors left for its files.
  virtual size_t connections_max() const = 0;
};

}  // namespace dogfs
