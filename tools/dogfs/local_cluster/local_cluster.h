#pragma once
// LocalCluster: a cluster of real server processes on this machine, below one directory:
//
//   DIR/cluster.json         what it consists of; written before any server starts
//   DIR/meta-1/, chunk-3/    one directory a server: server.json (its configuration), data/ (what
//                            the server owns; with several disks data-2/ ... too), server.log, pid,
//                            usage.json
//   DIR/founded/meta-1       marks that this initial member has already bootstrapped
//
// For trying DogFS, for tests and for benchmarks. All addresses are on loopback. Two programs may
// hold one open; those that start servers take the lock first.
//
// A copy of the directory is a cluster of its own: whoever opens it first gives its servers new
// addresses, and drops the original's pid files. Old addresses in its log and its map are
// redirected to its own servers (`moved`). A directory that was moved keeps its identity.

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/env/network.h"
#include "tools/client/user_directories.h"
#include "tools/dogfs/cli/settings/origin_directory.h"
#include "tools/dogfs/local_cluster/server_process.h"

namespace dogfs::tool {

struct LocalNode {
  std::string name;     // "meta-1", "chunk-3"
  NodeId id;            // metadata servers only; a chunk server is given its id by the cluster
  StoreId first_store;  // metadata servers only: the store id used for the bootstrap
  Address address;
  bool metadata() const { return name.starts_with("meta-"); }
};

struct LocalClusterShape {
  uint32_t metadata = 3;
  uint32_t chunk = 6;
  uint32_t disks = 1;  // data directories of each chunk server
  uint32_t zones = 0;  // 0: each chunk server is a zone of its own
  std::string policy = "rs-4-2";
  uint64_t block_bytes = 0;                       // 0: the default
  std::optional<uint32_t> inline_bytes;           // files up to this size are stored in their inode
  std::optional<uint64_t> rebuild_after_seconds;  // how long repair waits for a dead chunk server
  bool secure = false;
  // Where the servers are, metadata servers first; empty: on loopback, each on a free port.
  std::vector<Address> addresses;
  std::optional<uint64_t> lease_drift_percent;        // clock drift bound; absent: no leader leases
  std::optional<uint64_t> delete_after_seconds = {};  // for benchmarks; not kept in cluster.json
};

class LocalCluster {
 public:
  // Creates the files of a new cluster; starts nothing. kInvalid for an impossible shape or policy,
  // kExists when the directory has a cluster or is a file, kPrecondition when the directory holds
  // something else, kUnavailable while another program creates or starts a cluster there,
  // kNotFound, kDenied, kNoSpace, kIo.
  static Result<LocalCluster> create(const std::filesystem::path& directory,
                                     const LocalClusterShape& shape);
  // kNotFound if the directory holds no cluster, kCorrupt if its cluster.json is unreadable. A
  // copied directory is first made independent of the original, which may fail with kUnavailable
  // (another program is doing so), kDenied, kNoSpace or kIo.
  static Result<LocalCluster> open(const std::filesystem::path& directory);

  const std::filesystem::path& directory() const { return directory_; }
  ClusterId cluster() const { return cluster_; }
  const std::string& policy() const { return policy_; }
  uint64_t block_bytes() const { return block_bytes_; }
  uint32_t zones() const { return zones_; }
  uint32_t disks() const { return disks_; }
  std::optional<uint32_t> inline_bytes() const { return inline_bytes_; }
  std::optional<uint64_t> rebuild_after_seconds() const { return rebuild_after_seconds_; }
  std::optional<uint64_t> lease_drift_percent() const { return lease_drift_percent_; }
  // Whether the cluster was secure from its first start (local_secrets.h), not secured later.
  bool created_secure() const { return secure_; }
  // Whether the node is an initial metadata server of a secure cluster, and was never a member.
  bool certifies_itself(const LocalNode& node) const;
  const std::vector<LocalNode>& nodes() const { return nodes_; }
  // A copy without the named servers, for status checks only: start() would save the shorter list.
  LocalCluster without(const std::set<std::string>& names) const;
  std::vector<Address> metadata_addresses() const;
  // For a copied cluster: maps the original's server addresses to this cluster's addresses.
  const std::map<Address, Address>& moved() const { return moved_; }
  // Warnings about unknown keys in cluster.json.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // Finds a server by name. A kNotFound error lists the existing names.
  Result<LocalNode> find(std::string_view name) const;
  ServerProcess process(const LocalNode& node) const;
  // Whether any process has the server's data directory open. If process() does not know that
  // process, it was started by hand, or its pid file was lost.
  bool data_in_use(const LocalNode& node) const;
  // {"report", "syncs", "longest_turn_us"}: the server's resource usage at its last SIGUSR1 or
  // clean exit.
  std::filesystem::path usage_file(const LocalNode& node) const;

  // Starts one server. The first start of a metadata server bootstraps it. `replace_lost`: a blank
  // directory of a chunk server takes the place of the one that the cluster knows. `other_program`
  // runs the server instead of this build's, unless it is empty.
  Result<void> start(const LocalNode& node, bool replace_lost = false,
                     const std::string& other_program = {});

 private:
  static Result<LocalCluster> read(const std::filesystem::path& directory);
  void read_keys(const Settings& settings);
  Result<void> save() const;
  bool is_copy() const;
  std::filesystem::path started_last_at() const;
  Result<void> part_from_original();
  std::vector<std::string> more_directories(const LocalNode& node) const;
  Result<void> write_server_config(const LocalNode& node, bool replace_lost = false) const;
  // An initial member writes this file before it joins the Raft group. From then on it never
  // bootstraps a data directory again, or it would vote without the state that it lost.
  std::filesystem::path founded_file(const LocalNode& node) const;

  std::filesystem::path directory_;
  ClusterId cluster_;
  std::string policy_;
  uint64_t block_bytes_ = 0;
  uint32_t disks_ = 1;
  uint32_t zones_ = 0;
  bool secure_ = false;
  std::optional<uint32_t> inline_bytes_;
  std::optional<uint64_t> rebuild_after_seconds_;
  std::optional<uint64_t> delete_after_seconds_;
  std::optional<uint64_t> lease_drift_percent_;
  std::vector<LocalNode> nodes_;
  std::optional<OriginDirectory> home_;  // where cluster.json was written; absent in older files
  std::map<Address, Address> moved_;
  std::vector<std::string> warnings_;
};

bool holds_cluster(const std::filesystem::path& directory);

}  // namespace dogfs::tool
