#pragma once
// TcpConnect: connects to whichever of several addresses answers first (RFC 8305). The next attempt
// starts after a short delay, or at once after a refusal. Owned by the waiting coroutine; the
// reactor holds only a weak reference, so an abandoned connect closes its sockets at once.

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/env/network.h"

namespace dogfs::net {

class TcpConnect : public std::enable_shared_from_this<TcpConnect> {
 public:
  using Endpoint = asio::ip::tcp::endpoint;
  TcpConnect(asio::io_context& io, Operations& operations, std::vector<Endpoint> endpoints);

  // Starts to connect. `op` always completes without an error; refusal() reports a failure.
  void start(OperationRef op);
  const std::string& refusal() const { return refusal_; }
  asio::ip::tcp::socket take_socket() { return std::move(*winner_); }

 private:
  void try_next();
  void ended(size_t attempt, error_code error);

  Operations& operations_;
  const std::vector<Endpoint> endpoints_;
  std::vector<asio::ip::tcp::socket> sockets_;  // one socket for each endpoint
  asio::steady_timer patience_;                 // the delay before the next endpoint is tried
  OperationRef op_;
  size_t begun_ = 0;
  size_t failed_ = 0;
  asio::ip::tcp::socket* winner_ = nullptr;
  std::string refusal_ = "no address";
};

// Orders endpoints as in RFC 8305: address families alternate, so a broken family costs one
// attempt. Each family's preferred addresses come first; a very long list is truncated.
std::vector<TcpConnect::Endpoint> endpoints_in_turn(const std::vector<asio::ip::address>& addresses,
                                                    uint16_t port);

}  // namespace dogfs::net
