#pragma once
// Which cluster a command means, and who can be asked there. A cluster is named by addresses of its
// metadata servers or, on this machine, by its directory; then an error can also tell which of its
// servers do not run.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "nodes/client/client.h"
#include "tools/client/client_program.h"
#include "tools/client/profile.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

struct ClusterTarget {
  std::vector<Address> metadata;
  std::optional<LocalCluster> local;

  static ClusterTarget of(const LocalCluster& cluster);
  // That of the user for this cluster, as find_profile() gives it.
  Result<std::optional<Profile>> profile() const;
  nodes::ClientOptions client_options() const;
  std::map<Address, Address> moved() const;  // for run_with_client
  // The same error, with what to do about it where that is known.
  Error explain(Error error) const;
};

// As run_with_client(), for whoever starts and stops this cluster: with the profile in its
// directory, whatever the user's variables and logins say.
Result<void> run_as_owner(const LocalCluster& cluster, const ClientBody& body, int* signal);

void add_cluster_option(CLI::App& command, std::string& text);

// `text` is "host:port[,host:port]" or the directory of a local cluster; empty: that of the last
// `cluster up`. kInvalid, kNotFound.
Result<ClusterTarget> find_cluster(const std::string& text);

// The directory that `cluster` commands work on: `text`, or DOGFS_CLUSTER when that is a directory,
// or that of the last `cluster up`. kInvalid when there is none of them.
Result<std::filesystem::path> find_cluster_directory(const std::string& text);

}  // namespace dogfs::tool
