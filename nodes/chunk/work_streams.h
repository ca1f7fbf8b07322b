#pragma once
// WorkStreams: schedules the calls by which a chunk server gets work from metadata servers. At most
// one call to each server is in flight, and no call waits for another server's. Without work no
// server is called. Owned by the Heartbeat, which calls start() after each round; one thread.

#include <functional>
#include <map>
#include <utility>

#include "core/base/error.h"
#include "core/env/network.h"
#include "core/env/task.h"

namespace dogfs {
class Nursery;
}

namespace dogfs::nodes {

class WorkStreams {
 public:
  struct Outcome {
    bool more_work = false;
    bool gave_repairs = false;
  };
  using Exchange = std::function<Task<Result<Outcome>>(Address server)>;

  explicit WorkStreams(Exchange exchange) : exchange_(std::move(exchange)) {}

  // The next start() calls this server.
  void want(const Address& server) { streams_[server].wanted = true; }
  // Asks for work at the servers passed to want(), at those that reported more work and, while
  // `repairing`, at those that gave repairs. A failed call is retried only after another want().
  void start(Nursery& children, bool repairing);

 private:
  struct Stream {
    bool wanted = false;
    bool gave_repairs = false;
    bool calling = false;
    bool again = false;  // call again as soon as the call in flight is answered
  };

  Task<> call(Address server);

  const Exchange exchange_;
  std::map<Address, Stream> streams_;
};

}  // namespace dogfs::nodes
