#pragma once
// SecureInit: writes the secret files and performs the final steps of `dogfs admin init --secure`.
// The files are durable before any server hears of the cluster.

#include <filesystem>
#include <string>
#include <vector>

#include "tools/dogfs/local_cluster/recovery_file.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {

class Output;

struct SecureInitOptions {
  std::string recovery_file;  // empty: kRecoveryFileName
  std::string root_key;       // empty: kRootKeyName
};

class SecureInit {
 public:
  // Writes a new recovery file, or reads that of `cluster`. kExists: the file is of another
  // cluster.
  static Result<SecureInit> prepare(const SecureInitOptions& options, ClusterId cluster);

  const RecoveryFile& recovery() const { return recovery_; }
  // Whether an earlier attempt has created the cluster of the file. Blocks.
  bool is_cluster_at(const ClusterTarget& target) const;
  // After a refusal: removes the files that prepare() made.
  void withdraw() const;
  // Logs the user in, waits for the leader, and prints the next steps with their tokens. Blocks.
  Result<void> finish(Output& output, const ClusterTarget& target, const std::string& policy) const;

 private:
  RecoveryFile recovery_;
  std::filesystem::path file_;
  // The root key's file; empty if the recovery file existed already.
  std::filesystem::path root_key_;
  std::vector<std::filesystem::path> made_;
};

}  // namespace dogfs::tool
