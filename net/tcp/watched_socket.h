#pragma once
// WatchedSocket: an Asio socket that is registered with the reactor once. Asio's async_wait() tells
// the kernel anew each time, which is a system call for each message. A watch stays in the reactor
// until the socket is closed, and hears of every edge: each time that the socket becomes ready.
//
// This is the only use of Asio's internal reactor. Used from the loop's thread.

#include <functional>
#include <utility>

#include <boost/asio/ip/tcp.hpp>

namespace dogfs::net {

class WatchedSocket final : public boost::asio::ip::tcp::socket {
 public:
  explicit WatchedSocket(boost::asio::ip::tcp::socket socket)
      : boost::asio::ip::tcp::socket(std::move(socket)) {}

  // Calls `ready` whenever the socket becomes ready; use once per kind. `ready` is also called if
  // the socket is ready already, but never from this call. An error counts for all kinds, and is
  // told to `wait_error` first. The reactor holds the socket's lock meanwhile, so `ready` must not
  // close the socket, nor add a watch.
  void watch(wait_type kind, std::move_only_function<void()> ready);
};

}  // namespace dogfs::net
