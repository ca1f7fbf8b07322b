#pragma once
// SnapshotWatch: the oracle of tree snapshots in the merged log. When the last group begins a
// snapshot, the watch copies the whole namespace, with all decided transactions. That moment lies
// between the call and its answer. From then on the groups must give those rows with the same
// bytes, and keep their blocks at the promised storage policy. Pure; owned by the MergedLog.

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "core/namespace/state_machine.h"
#include "sim/check/snapshots/byte_origins.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class SnapshotWatch {
 public:
  using Groups = std::vector<const metadata::Tables*>;  // sorted by group
  explicit SnapshotWatch(Violations& violations) : violations_(violations) {}

  static bool is_about_snapshots(const metadata::Operation& operation);
  // Call after each entry about snapshots. Creating or deleting a snapshot checks all snapshots.
  void follow(const Groups& groups);
  void check(const Groups& groups) const;
  auto& origins(this auto& self) { return self.origins_; }
  // Returns the copy of the state from when the snapshot was taken; null for an unknown snapshot.
  std::shared_ptr<const metadata::StateMachine> moment(metadata::SnapshotNumber number) const;

 private:
  void follow_exports(const Groups& groups);
  void check_exports(const Groups& groups) const;

  Violations& violations_;
  std::map<metadata::SnapshotNumber, std::shared_ptr<const metadata::StateMachine>> moments_;
  size_t complete_ = 0;
  ByteOrigins origins_;
  // For each snapshot of an export, the blocks of the files and snapshots in that export.
  std::map<metadata::SnapshotNumber, std::set<BlockId>> exported_;
};

}  // namespace dogfs::sim
