#pragma once
// PathMonitor: keeps probing the data paths between a gateway and the servers, for its readiness,
// its metrics and the console. It probes a few servers in turn, and all of them only after a
// change, so its traffic does not grow with the cluster. Owned by the gateway's first thread; its
// parts outlive it.

#include <cstddef>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "nodes/gateway/auth/root_key/root_key_watch.h"
#include "nodes/gateway/rest/gateway_records.h"
#include "nodes/health/paths/data_path.h"

namespace dogfs::nodes {

class PathMonitor {
 public:
  struct Parts {
    Env& env;
    Client& client;
    GroupAdmin& admin;
    RootKeyWatch& announcements;
    GatewayRecords& records;
  };
  explicit PathMonitor(const Parts& parts) : parts_(parts) {}

  // Probes the network paths to the servers until cancelled.
  Task<> run();

 private:
  Task<> learn_servers();
  std::vector<DataPath> sample(size_t round) const;
  // Probes the sampled paths again. Returns false if the state of any has changed.
  Task<bool> confirm(std::vector<DataPath> sample);
  void publish();

  const Parts parts_;
  DataPaths paths_{.from = "this gateway"};
  Instant servers_due_ = Instant::min();
  bool cut_off_ = false;
};

}  // namespace dogfs::nodes
