#pragma once
// TcpSocket: a TCP connection. It never lends its user's memory to the reactor: it reads and writes
// what is possible at once, and otherwise waits only for readiness and looks again whether the
// operation is still pending. Handlers in the reactor know it weakly, so it may be destroyed at any
// time.

#include <array>
#include <memory>
#include <optional>

#include <boost/asio/ip/tcp.hpp>

#include "core/env/network.h"
#include "net/tls/tls_transport.h"

namespace dogfs::net {

class TcpSocket final : public TlsTransport {
 public:
  // Takes over a connected socket.
  TcpSocket(Operations& operations, asio::ip::tcp::socket socket);
  ~TcpSocket() override;

  void read(asio::mutable_buffer into, OperationRef op) override;
  void write(std::span<const asio::const_buffer> from, OperationRef op) override;
  size_t write_at_once(std::span<const asio::const_buffer> from) override;
  size_t room(size_t unsent_max) override;
  void wait_for_room(OperationRef op) override;
  void close() override;
  Address peer() const override;
  bool is_local() const override;
  // Waits for the first byte, and leaves it to be read. Completes without an error; with no byte
  // when the connection has ended.
  void peek(char& into, OperationRef op);
  size_t read_at_once(asio::mutable_buffer into, error_code& error) override;
  bool may_have_bytes() const override;
  void wait_for_bytes(OperationRef op) override;

  struct FileBytes {
    int descriptor;
    uint64_t offset;
    size_t length;
  };
  // File::send_at_once(), of bytes that are in the kernel's memory.
  std::optional<size_t> send_file(std::span<const asio::const_buffer> head, FileBytes bytes);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// "host:port" of an endpoint.
Address address_of(const asio::ip::tcp::endpoint& endpoint);

}  // namespace dogfs::net
