#pragma once
// LoopbackServer: the real TCP listener in front of a simulated gateway. It takes HTTP connections
// on 127.0.0.1, each on a thread of its own, and reads each request whole, so that the run does not
// depend on how the kernel has cut it into pieces. Owned by an Endpoint.

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "tools/harness/endpoint/exchange.h"

namespace dogfs::sim {

class LoopbackServer {
 public:
  static constexpr size_t kRequestBytesMax = size_t{1} << 30;
  static constexpr size_t kConnectionsMax = 1000;

  // Called on the connection's thread, and returns when the exchange has ended. Unless a whole
  // reply has come, the connection is closed after the partial reply.
  using Handler = std::function<void(const std::shared_ptr<Exchange>&)>;

  // Port 0 takes a free port. Throws Failure.
  LoopbackServer(uint16_t port, Handler handler);
  // Closes all connections, and waits for the handlers.
  ~LoopbackServer();
  LoopbackServer(const LoopbackServer&) = delete;
  LoopbackServer& operator=(const LoopbackServer&) = delete;

  uint16_t port() const { return port_; }

 private:
  struct Connection {
    int socket = -1;  // closed when the thread was joined
    std::atomic<bool> ended = false;
    std::thread thread;
  };

  void accept_all();
  void reap(bool all);
  void serve(int socket) const;

  const Handler handler_;
  int listener_ = -1;
  uint16_t port_ = 0;
  std::atomic<bool> stopping_ = false;
  std::list<Connection> connections_;  // used only by the accepting thread
  std::thread acceptor_;
};

}  // namespace dogfs::sim
