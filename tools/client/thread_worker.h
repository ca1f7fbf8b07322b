#pragma once
// The Worker for real clusters: a thread that runs the client's event loop. Shared by the client
// and its open files; any thread may call it. The thread ends with the last of them, or at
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
  std::optional<Profile> profile = {};    // the credentials; absent for an unsecured cluster
  std::map<Address, Address> moved = {};  // maps recorded server addresses to the current addresses
};

// Starts the client's thread; connections open on first use. In a forked child the worker rejects
// calls and is never destroyed. Errors come from trust_of().
Result<std::shared_ptr<BlockingClient::Worker>> start_worker(ClientSetup setup);

// Parses "host:port,host:port". Fails with kInvalid.
Result<std::vector<Address>> parse_servers(std::string_view text);

}  // namespace dogfs
