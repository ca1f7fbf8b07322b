#pragma once
// TcpListener: one or more listening TCP sockets, for the addresses of a host. Any number of tasks
// may accept from it at a time; those that wait when it is destroyed hear kClosed.

#include <memory>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "core/env/env.h"
#include "core/env/network.h"

namespace dogfs::net {

class TcpListener final : public Listener {
 public:
  // Takes over listening, non-blocking acceptors; `address` is what was asked for.
  TcpListener(Env& env, std::vector<asio::ip::tcp::acceptor> acceptors, Address address);
  ~TcpListener() override;

  Task<Result<Stream>> accept() override;
  Address address() const override { return address_; }

 private:
  struct State;
  static Task<Result<Stream>> accept_from(std::shared_ptr<State> state);

  std::shared_ptr<State> state_;
  Address address_;
};

}  // namespace dogfs::net
