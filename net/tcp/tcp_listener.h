#pragma once
// TcpListener: one or more listening TCP sockets, for the addresses of a host. Any number of tasks
// may accept from it at a time; tasks still waiting when it is destroyed get kClosed.

#include <memory>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "core/env/env.h"
#include "core/env/network.h"

namespace dogfs::net {

class TcpListener final : public Listener {
 public:
  // Takes over listening, non-blocking acceptors; `address` is the requested address.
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
