#pragma once
// Reads of a tree snapshot by a client, each compared with the state of the snapshot's moment
// (sim/check/snapshots/snapshot_watch.h). An error ends a read unchecked, unless it wrongly reports
// an entry as missing.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/namespace/state_machine.h"
#include "sim/check/snapshots/byte_origins.h"
#include "sim/check/violation.h"
#include "sim/run/cluster/operator_clients.h"

namespace dogfs::sim {

// Every byte of a file with this extended attribute equals the attribute's first character.
inline constexpr std::string_view kFillLabel = "fill";

struct KeptSnapshot {
  metadata::SnapshotNumber number = 0;
  std::string path;
  std::shared_ptr<const metadata::StateMachine> then;
  std::function<const ByteOrigins&()> origins;  // covers every move that is committed at the call
};

// Checks a random entry: its attributes, and its blocks and bytes or its names and keys.
Task<Result<void>> read_in_snapshot(OperatorClients clients, KeptSnapshot kept,
                                    Violations& violations);
// Checks the reported differences between two snapshots, if they have a directory in common.
Task<Result<void>> check_snapshot_diff(OperatorClients clients, KeptSnapshot from, KeptSnapshot to,
                                       Violations& violations);
// Restores the directory `path` of a snapshot to the new path `to`, and compares every entry.
Task<Result<void>> check_restored_snapshot(OperatorClients clients, KeptSnapshot kept,
                                           std::string path, std::string to,
                                           Violations& violations);
// Checks the bytes of a file that has kFillLabel. `client` may read from a snapshot.
Task<Result<void>> check_filled_file(nodes::Client& client, std::string path,
                                     metadata::Attributes expected, Violations& violations);

}  // namespace dogfs::sim
