#pragma once
// RootKeyWatch: tells the metadata leader which root key a gateway has, and learns whether that key
// is valid. If that is uncertain, it logs a warning. Owned by the gateway; one thread.

#include <functional>
#include <utility>

#include "nodes/gateway/auth/root_key/root_key_calls.h"
#include "nodes/gateway/auth/root_key/secret_store.h"

namespace dogfs::nodes {

class RootKeyWatch {
 public:
  // `client` and `rpc` outlive it, and are run by their owner. `port`: at which the gateway serves.
  RootKeyWatch(Env& env, Client& client, rpc::Client& rpc, std::vector<Address> servers,
               const AccessKey& root, uint16_t port);

  // Checks the root key once. False: no leader answered in time. kDenied: the gateway must stop.
  Task<Result<bool>> check();
  // Repeats check() until the root key is no longer valid, and then returns kDenied.
  Task<Result<void>> run();

  // Starts telling the leader that this gateway reaches no chunk server. `withdraw` is called with
  // the answer: whether to report not ready. An empty function stops these reports.
  void announce_isolation(std::function<void(bool)> withdraw) { withdraw_ = std::move(withdraw); }

 private:
  void request_recheck(std::string_view cause);

  Env& env_;
  RootKeyCalls calls_;
  SecretStore secrets_;
  const std::string id_;
  const crypto::Key key_;
  const uint16_t port_;
  std::function<void(bool)> withdraw_;
  Instant next_recheck_ = Instant::min();
};

}  // namespace dogfs::nodes
