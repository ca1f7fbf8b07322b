#include "net/tcp/tcp_connect.h"

#include <algorithm>

#include <fcntl.h>

#include "net/tcp/pacing.h"

namespace dogfs::net {
namespace {

constexpr auto kAttemptDelay = std::chrono::milliseconds(250);  // as the RFC recommends
constexpr size_t kAttemptsMax = 16;

}  // namespace

std::vector<TcpConnect::Endpoint> endpoints_in_turn(const std::vector<asio::ip::address>& addresses,
                                                    uint16_t port) {
  std::vector<TcpConnect::Endpoint> first;  // the family of the best address
  std::vector<TcpConnect::Endpoint> second;
  for (const auto& address : addresses)
    (address.is_v6() == addresses.front().is_v6() ? first : second).emplace_back(address, port);
  std::vector<TcpConnect::Endpoint> all;
  for (size_t i = 0; i < std::max(first.size(), second.size()); ++i) {
    if (i < first.size()) all.push_back(first[i]);
    if (i < second.size()) all.push_back(second[i]);
  }
  all.resize(std::min(all.size(), kAttemptsMax));
  return all;
}

TcpConnect::TcpConnect(asio::io_context& io, Operations& operations,
                       std::vector<Endpoint> endpoints)
    : operations_(operations), endpoints_(std::move(endpoints)), patience_(io) {
  sockets_.reserve(endpoints_.size());
  for (size_t i = 0; i < endpoints_.size(); ++i) sockets_.emplace_back(io);
}

void TcpConnect::start(OperationRef op) {
  op_ = op;
  try_next();
}

void TcpConnect::try_next() {
  if (winner_ != nullptr || begun_ == endpoints_.size()) return;
  const size_t attempt = begun_++;
  auto& socket = sockets_[attempt];
  error_code error;
  socket.open(endpoints_[attempt].protocol(), error);
  if (error) return ended(attempt, error);
  fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  if (endpoints_[attempt].address().is_loopback()) avoid_pacing(socket.native_handle());
  socket.async_connect(endpoints_[attempt], [weak = weak_from_this(), attempt](error_code failed) {
    if (const auto self = weak.lock()) self->ended(attempt, failed);
  });
  if (begun_ == endpoints_.size()) return;
  patience_.expires_after(kAttemptDelay);
  patience_.async_wait([weak = weak_from_this()](error_code stopped) {
    const auto self = weak.lock();
    if (self && !stopped) self->try_next();
  });
}

void TcpConnect::ended(size_t attempt, error_code error) {
  if (winner_ != nullptr) return;
  auto& socket = sockets_[attempt];
  // A port of this machine that nobody listens on may be the one that this socket was given, and
  // then TCP connects it with itself.
  error_code ignored;
  if (!error && socket.local_endpoint(ignored) == socket.remote_endpoint(ignored))
    error = asio::error::connection_refused;
  if (!error) {
    winner_ = &socket;
    refusal_.clear();
    patience_.cancel();
    for (auto& other : sockets_)
      if (&other != winner_) other.close(ignored);
    return operations_.complete(op_, {});
  }
  refusal_ = error.message();
  socket.close(ignored);
  if (++failed_ == endpoints_.size()) return operations_.complete(op_, {});
  try_next();
}

}  // namespace dogfs::net
