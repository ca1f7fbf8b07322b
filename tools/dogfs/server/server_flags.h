#pragma once
// ServerFlags: a server on a machine of its own, told by flags instead of a server.json:
//
//   dogfs meta --join a:7000,b:7000 --id 1 --listen a:7000 --data DIR  joins the metadata group, or
//                                                    waits until one is founded: dogfs admin init
//   dogfs meta --bootstrap --id 1 --listen a:7000 --data DIR           founds a cluster by itself
//   dogfs chunk --join a:7000 --name chunk-1 --listen b:7001 --data DIR [--data DIR ...]
//
// The same command starts the server again: a directory that belongs to a cluster founds and joins
// nothing. Before an empty one founds anything, the server listens whether a cluster knows it
// (nodes/metadata/membership/cluster_discovery.h). When all metadata is lost, --cluster-id founds a
// cluster under the id of old, for its names to be imported.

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
  std::string config;  // instead of all others but the next
  std::string audit_log;
  std::string log_level;  // empty: as the file says, else "info"
  bool bootstrap = false;
  std::string cluster_id;  // hexadecimal, with bootstrap; empty: drawn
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

// The configuration that the flags, or their file, stand for, as far as it is known before the
// directory and the cluster are asked. kInvalid, kNotFound.
Result<ServerConfig> config_of(ServerSettings& settings, bool metadata);

// 1 to 16 hexadecimal digits, not all 0; else kInvalid.
Result<ClusterId> parse_cluster_id(const std::string& text);

// Completes the configuration of a metadata server: the cluster's id comes from its directory, else
// from its entrance. Waits as long as that takes.
Task<Result<void>> find_identity(Env& env, ServerConfig& config);

}  // namespace dogfs::tool
