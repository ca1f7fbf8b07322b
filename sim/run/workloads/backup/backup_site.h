#pragma once
// BackupSite: one administrator's store with its proxy, and the commands that run against it. It
// remembers each acknowledged backup, and reports a violation when such a backup is lost or
// damaged. Owned by the administrator's process.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "nodes/backup/restore/cluster_restore.h"
#include "nodes/backup/rotation.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/backup/faulty_proxy.h"
#include "sim/run/workloads/backup/interrupted_store.h"

namespace dogfs::sim {

struct CommandFaults {
  StoreInterruption interruption = {};
  std::optional<ProxyFault> proxy = {};  // absent: a generated fault
};

class BackupSite {
 public:
  BackupSite(OperatorClients desk, const std::string& host, Violations& found, Tally& figures);

  // One command's view of the store.
  struct Connection {
    Connection(BackupSite& site, CommandFaults faults);
    InterruptedStore store;
    backup::Repository repository;
  };

  // `keep`: so many backups of the path stay; 0: no prune. kUnavailable: the backup is incomplete.
  Task<Result<backup::BackupSummary>> back_up(std::string path, uint32_t keep = 0,
                                              CommandFaults faults = {});
  Task<Result<void>> prune(uint32_t keep, CommandFaults faults = {});
  Task<Result<backup::VerifySummary>> repair(CommandFaults faults = {});
  // A file that fails is an error.
  Task<Result<backup::RestoreSummary>> restore(uint64_t number, backup::RestoreOptions options);

  // Verifies the store, and forgets the backups that a prune was entitled to remove.
  Task<> check_store();
  // The paths of the acknowledged backups, by number.
  const std::map<uint64_t, std::string>& acknowledged() const { return acknowledged_; }
  uint64_t newest() const { return acknowledged_.empty() ? 0 : acknowledged_.rbegin()->first; }

  Env& env;
  nodes::Client& client;
  Violations& violations;
  Tally& tally;
  ForeignBucket bucket;
  FaultyProxy proxy;

 private:
  void allow_pruning(const std::string& path, uint32_t keep);

  std::map<uint64_t, std::string> acknowledged_;
  // Both by path, and since the last check. "" stands for all paths.
  std::map<std::string, uint32_t> kept_min_;
  std::map<std::string, uint32_t> kept_max_;
};

// The operations of one administrator, with their oracles. An error ends a round early.
class BackupRounds {
 public:
  virtual ~BackupRounds() = default;
  // `in_doubt`: the previous round has failed, so one of its changes may still arrive.
  virtual Task<Result<void>> play(bool in_doubt) = 0;
  // On the healed cluster. Restores and compares every acknowledged backup.
  virtual Task<Result<void>> finish() = 0;
};

}  // namespace dogfs::sim
