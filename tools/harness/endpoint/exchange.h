#pragma once
// Exchange: a whole HTTP request of a real program, and what the simulated gateway replies. The
// simulated world owns it until it has ended, and then the thread of its connection.

#include <memory>
#include <string>

#include "core/env/network.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}

namespace dogfs::sim {

struct Exchange {
  std::string request;
  std::string method;
  std::string target;
  std::string date;  // the header X-Amz-Date, or Date

  std::string reply;  // the bytes received so far
  int status = 0;     // the HTTP status; 0 if no complete reply arrived
  bool keeps_alive = false;
  bool ended = false;

  bool changes() const { return method != "GET" && method != "HEAD" && method != "OPTIONS"; }
};

// Sends the request on a simulated connection of its own, so that the run does not depend on how
// the program uses its connections. The exchange has ended when the task has, or is destroyed.
Task<> ask_gateway(Env& env, Address gateway, std::shared_ptr<Exchange> exchange);

}  // namespace dogfs::sim
