#pragma once
// OwnTrust: a metadata server's own key and certificate. It calls the leader over connections of
// its own, since it must be certified before it takes part in the group. One thread.

#include <vector>

#include "core/rpc/types.h"
#include "nodes/server/server_trust.h"

namespace dogfs::nodes {

class OwnTrust {
 public:
  OwnTrust(Env& env, TrustOptions options);

  ServerTrust& server() { return server_; }
  // Loads the trust file, then self-certifies or joins as the options say. Errors of ServerTrust.
  Task<Result<void>> establish(ServerTrust::Self self, std::vector<Address> others);
  // Keeps this server's certificate up to date. `servers` are the metadata servers, this one
  // included.
  Task<> run(ClusterId cluster, ServerTrust::Self self, std::vector<Address> servers);

 private:
  using Work = std::function<Task<>(MetadataCalls&)>;
  Task<> with_calls(rpc::Identity identity, std::vector<Address> servers, Work work);
  Task<> join(MetadataCalls& metadata, ServerTrust::Self self, Result<void>& joined);

  Env& env_;
  const std::optional<trust::BootstrapSecrets> bootstrap_secrets_;
  ServerTrust server_;
};

}  // namespace dogfs::nodes
