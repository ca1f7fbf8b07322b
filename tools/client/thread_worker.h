#pragma once
// The Worker of the real world: a thread with an event loop and a client in it. Shared by the
// client and its open files; any thread may call it. The thread ends with the last of them, or at
// shut_down().

#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "tools/client/client_worker.h"
#include "tools/client/profile.h"

namespace dogfs {

struct ClientSetup {
  nodes::ClientOptions options;
  std::optional<Profile> profile = {};    // absent: the cluster is open
  std::map<Address, Address> moved = {};  // maps recorded server addresses to the current addresses
};

// Connects when it is first used. In a fork of the process the worker refuses calls, and is never
// destroyed. Errors of trust_of().
Result<std::shared_ptr<BlockingClient::Worker>> start_worker(ClientSetup setup);

// Parses "host:port,host:port". Fails with kInvalid.
Result<std::vector<Address>> parse_servers(std::string_view text);

}  // namespace dogfs
