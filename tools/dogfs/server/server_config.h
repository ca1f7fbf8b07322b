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
  std::optional<uint64_t> scrub_bytes_per_second;  // the scrub rate per disk; 0 disables scrubbing
  LogLevel log_level = LogLevel::kInfo;
  std::string audit_log;   // path; empty: there is none
  std::string usage_file;  // receives the server's resource usage on a clean exit; may be empty
  std::string zone;
  Address advertise;  // the address that peers use; defaults to `listen` if its host is empty
  std::vector<nodes::MetadataPeer> metadata;
  std::vector<Address> seeds;        // further metadata servers, by address alone
  std::map<Address, Address> moved;  // in a copied cluster: old server addresses to new addresses
  bool bootstraps = false;  // creates a cluster, unless the server is part of or known to one
  ClusterId founds;         // the id of the cluster to create; 0: any
  std::optional<nodes::Bootstrap> bootstrap;
  // An optional marker, written once the server must never bootstrap again.
  std::string founded_file;
  std::string spent_file;  // an optional file to delete after the bootstrap
  nodes::TrustOptions trust;
  std::string recovery_file;  // the file that the bootstrap secrets were read from
  MasterKeyLocation master_key;
  std::vector<std::string> warnings;  // about the configuration itself, for the server's log
  // The node options that ServerSettings fills in. The two functions below add the remaining
  // fields.
  nodes::MetadataNodeOptions metadata_node;
  nodes::ChunkNodeOptions chunk_node;

  nodes::MetadataNodeOptions metadata_options() const;
  // `disks` has one Disk for each data directory, in the same order.
  nodes::ChunkNodeOptions chunk_options(const std::vector<Disk*>& disks) const;
};

// kNotFound, kDenied, or kInvalid naming the file and what is wrong with it; kPrecondition when it
// was copied from the directory of another server. A key that this kind of server does not read
// gets a warning.
Result<ServerConfig> read_server_config(const std::filesystem::path& path, bool metadata);

}  // namespace dogfs::tool
