#pragma once
// ServerFlags: the configuration of a standalone server, given by flags instead of a server.json:
//
//   dogfs meta --join a:7000,b:7000 --id 1 --listen a:7000 --data DIR  joins the metadata group, or
//                                                    waits until one is created: dogfs admin init
//   dogfs meta --bootstrap --id 1 --listen a:7000 --data DIR           creates a cluster by itself
//   dogfs chunk --join a:7000 --name chunk-1 --listen b:7001 --data DIR [--data DIR ...]
//
// The same command starts the server again: a directory that belongs to a cluster neither
// bootstraps nor joins. Before it bootstraps an empty directory, the server checks whether a
// cluster knows it (nodes/metadata/membership/cluster_discovery.h). When all metadata is lost,
// --cluster-id recreates the cluster with its old id, so that an export can be imported.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/env/task.h"
#include "tools/dogfs/server/server_trust.h"

namespace dogfs {
class Env;
}

namespace dogfs::tool {

struct ServerConfig;
class ServerSettings;

// The flags that config_of() interprets. All other flags go straight into the ServerConfig.
struct ServerFlags {
  std::string config;  // the configuration file; replaces all flags but the log options
  std::string audit_log;
  std::string log_level;  // empty: as the file says, else "info"
  bool bootstrap = false;
  std::string cluster_id;  // hexadecimal, with bootstrap; empty: random
  std::vector<std::string> join;
  TrustSettings trust;
  std::string admission_file;
  uint32_t id = 0;
  std::string name;
  std::string listen;
  std::string advertise;
  std::vector<std::string> data;
  std::string policy = "rs-4-2";
};

// Builds the configuration from the flags or the --config file, without the values that come from
// the data directory or the cluster. Errors: kInvalid, kNotFound.
Result<ServerConfig> config_of(ServerSettings& settings, bool metadata);

// 1 to 16 hexadecimal digits, not all 0; else kInvalid.
Result<ClusterId> parse_cluster_id(const std::string& text);

// Completes the configuration of a metadata server: the cluster's id comes from its directory, else
// from cluster discovery. Waits as long as that takes.
Task<Result<void>> find_identity(Env& env, ServerConfig& config);

}  // namespace dogfs::tool
