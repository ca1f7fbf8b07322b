#pragma once
// TcpConnect: connects to whichever of some addresses answers first, as RFC 8305 says: one that
// stays silent for a moment gets company, one that refuses is followed at once. Owned by the frame
// that waits; the reactor knows it weakly, so an attempt that is given up closes its sockets at
// once.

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

  // Completes `op` with success when connected or when refusal() says why not.
  void start(OperationRef op);
  const std::string& refusal() const { return refusal_; }
  asio::ip::tcp::socket take_socket() { return std::move(*winner_); }

 private:
  void try_next();
  void ended(size_t attempt, error_code error);

  Operations& operations_;
  const std::vector<Endpoint> endpoints_;
  std::vector<asio::ip::tcp::socket> sockets_;  // of the endpoints
  asio::steady_timer patience_;                 // with the latest
  OperationRef op_;
  size_t begun_ = 0;
  size_t failed_ = 0;
  asio::ip::tcp::socket* winner_ = nullptr;
  std::string refusal_ = "no address";
};

// The order of RFC 8305: the families take turns, so that one that leads nowhere costs one attempt.
// The best of each come first; some are left out when there are very many.
std::vector<TcpConnect::Endpoint> endpoints_in_turn(const std::vector<asio::ip::address>& addresses,
                                                    uint16_t port);

}  // namespace dogfs::net
