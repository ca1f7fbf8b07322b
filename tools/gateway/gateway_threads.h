#pragma once
// Runs a gateway on several threads. Each has an event loop, a Gateway node with bounds of its
// own, and a socket on the same port. The calling thread is the first.

#include <cstdint>
#include <string>

#include "core/trust/trust.h"
#include "net/runtime.h"
#include "nodes/gateway/gateway.h"
#include "tools/gateway/gateway_https.h"

namespace dogfs::tool {

struct GatewayPlan {
  nodes::GatewayOptions gateway;  // of each thread
  uint32_t threads = 1;
  uint64_t memory = 0;  // of all threads together
  HttpsPlan https;
  trust::ClientCredentials credentials = {};  // each thread makes its own Trust of them
  std::string provider_authorities = {};      // a file in PEM; empty: those of the system
};

// Until a signal ends it; gives that signal. An error of any thread ends all.
Result<int> run_gateway(net::Runtime::Options runtime, GatewayPlan plan);

}  // namespace dogfs::tool
