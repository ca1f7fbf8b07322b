#pragma once
// The one verdict on the network path to a server (README.md, "Paths"). A path drops large packets
// if echoes get stuck on three connections in a row, while hello probes between and after them are
// answered (echo.h). A healthy path costs one echo.

#include <cstdint>
#include <functional>
#include <optional>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/env/task.h"

namespace dogfs::rpc {

class Client;

struct PathQuestion {
  Address to;
  StoreId store{};  // zero: any server at the address will do
  Duration far{};   // added to each limit: what the caller's other connections wait for its link
  std::function<void()> first_echo_ended{};  // for a caller that limits the echoes in flight
};

struct PathVerdict {
  enum class State : uint8_t { kOpen, kSilent, kDropsLarge };

  State state = State::kSilent;
  // The path is open, but the server is of no use. kPrecondition: it has another store or cluster,
  // or a key that this side does not accept. kDenied: it does not accept this side's key.
  std::optional<Error> refusal{};
  bool echoed = false;  // an open path lacks this if the server is overloaded, older, or refuses
  bool local = false;   // the server is on this machine; known only if the first echo failed
};

// The first echo uses a connection of `kept`, and blocks it if the path drops large packets.
Task<PathVerdict> judge_path(Env& env, Client& kept, PathQuestion question);

}  // namespace dogfs::rpc
