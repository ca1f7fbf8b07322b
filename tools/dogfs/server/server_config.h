#pragma once
// ServerConfig: the server.json of one server, validated. Written by LocalCluster at every start,
// or by a person. A value; it is converted to the options of a metadata node or a chunk node.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/log.h"
#include "nodes/chunk/chunk_node.h"
#include "nodes/metadata/metadata_node.h"
#include "tools/dogfs/master_key/master_key_location.h"

namespace dogfs::tool {

struct ServerConfig {
  NodeId id;  // metadata servers only
  std::string name;
  ClusterId cluster;
  Address listen;
  std::string data_directory;
  std::vector<std::string> more_directories;       // the further disks of a chunk server
  std::optional<uint64_t> scrub_bytes_per_second;  // of each disk; 0: no scrub
  LogLevel log_level = LogLevel::kInfo;
  std::string audit_log;   // path; empty: there is none
  std::string usage_file;  // receives the server's resource usage on a clean exit; may be empty
  std::string zone;
  Address advertise;  // empty host: `listen`
  std::vector<nodes::MetadataPeer> metadata;
  std::vector<Address> seeds;        // further metadata servers, by address alone
  std::map<Address, Address> moved;  // in a copied cluster: old server addresses to new addresses
  bool bootstraps = false;  // creates a cluster, unless the server is part of or known to one
  ClusterId founds;         // the id of the cluster to create; 0: any
  std::optional<nodes::Bootstrap> bootstrap;
  std::string founded_file;  // written when the bootstrap has been used for good; may be empty
  std::string spent_file;    // removed once the bootstrap has been used; may be empty
  nodes::TrustOptions trust;
  std::string recovery_file;  // the file that trust.foundation was read from
  MasterKeyLocation master_key;
  std::vector<std::string> warnings;  // about the configuration itself, for the server's log
  // The options that rows of ServerSettings set. The two functions below complete them.
  nodes::MetadataNodeOptions metadata_node;
  nodes::ChunkNodeOptions chunk_node;

  nodes::MetadataNodeOptions metadata_options() const;
  // `disks`: of the data directories, in order.
  nodes::ChunkNodeOptions chunk_options(const std::vector<Disk*>& disks) const;
};

// kNotFound, kDenied, or kInvalid naming the file and what is wrong with it; kPrecondition when it
// was copied from the directory of another server. A key that this kind of server does not read
// gets a warning.
Result<ServerConfig> read_server_config(const std::filesystem::path& path, bool metadata);

}  // namespace dogfs::tool
