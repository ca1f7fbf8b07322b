#pragma once
// The two probes that tell a path which drops large packets from a server that is down. An echo
// needs full-sized packets in both directions, and a hello probe needs only small packets.

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/env.h"
#include "core/env/network.h"

namespace dogfs::rpc {

class Server;

// Answers Method::kEcho.
void serve_echo(Server& server);
// The large payload of an echo. If the path drops it, all later bytes on the connection are stuck.
Buffer echo_padding();

struct HelloProbe {
  Duration took{};     // time to connect and exchange hellos: two round trips
  bool local = false;  // the server is on this machine
};
// Exchanges hellos on a new connection. It has no TLS, whose certificates may fill a packet, so the
// answer proves no identity. `limit` bounds each round trip.
Task<Result<HelloProbe>> probe_with_hello(Env& env, Address server, Duration limit);

}  // namespace dogfs::rpc
