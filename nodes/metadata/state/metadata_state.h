#pragma once
// MetadataState: the metadata state machine as a RaftHost sees it: commands and answers in bytes.
// Owned by the metadata node; one thread.

#include <cstdint>
#include <functional>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/row_budget.h"
#include "core/namespace/store/row_listener.h"
#include "nodes/metadata/raft/replicated_state.h"
#include "nodes/metadata/state/user_directory.h"

namespace dogfs::nodes {

class MetadataState final : public ReplicatedState {
 public:
  MetadataState() { attach(); }
  // Adds the rows that it reads to `rows_read`, which is null or outlives it. Entries and snapshots
  // of a cluster version above `newest_version` are refused with kUnsupported.
  MetadataState(metadata::RowCounts* rows_read, uint32_t newest_version, uint64_t rows_per_turn);
  // Of a group that has just split off: it is only frozen, for that group's first snapshot.
  explicit MetadataState(metadata::Snapshot inheritance) : inheritance_(std::move(inheritance)) {}

  Result<Buffer> apply(LogIndex index, const Buffer& command) override;
  void skip(LogIndex index) override { machine_.skip(index); }
  uint64_t digest() const override { return machine_.digest(); }
  std::unique_ptr<Frozen> freeze() override;
  std::unique_ptr<Restoring> begin_restore() override;
  std::optional<Split> take_split() override;
  std::optional<GroupId> unconfirmed_split() const override;
  Buffer confirmation() const override;
  std::shared_ptr<void> vacate() override;

  const metadata::StateMachine& machine() const { return machine_; }
  uint32_t newest_version() const { return newest_version_; }
  metadata::Snapshot freeze_rows() { return machine_.freeze(); }
  rights::UserDirectory& users() { return users_; }
  // Called after an entry or a snapshot that may have changed the rows of trust.
  void when_trust_changes(std::function<void()> changed) { trust_changed_ = std::move(changed); }

  // Likewise for the steps of transactions and splits.
  void when_stepped(std::function<void()> stepped) { stepped_ = std::move(stepped); }
  // Called after an entry that may have suspended holders of leases.
  void when_leases_end(std::function<void()> ended) { leases_ended_ = std::move(ended); }

  metadata::RowBudget budget() { return {rows_read_->all, rows_per_turn_}; }
  metadata::RowListeners& listeners() { return listeners_; }

 private:
  // Connects the tables, which may be new, with the counter and the listeners.
  void attach();

  metadata::StateMachine machine_;
  rights::UserDirectory users_{machine_};
  std::function<void()> trust_changed_;
  std::function<void()> stepped_;
  std::function<void()> leases_ended_;
  std::optional<metadata::Snapshot> inheritance_;
  metadata::RowListeners listeners_;
  metadata::RowCounts own_rows_read_;
  metadata::RowCounts* rows_read_ = &own_rows_read_;
  uint64_t rows_per_turn_ = metadata::kRowsPerTurn;
  uint32_t newest_version_ = metadata::newest_cluster_version();
};

}  // namespace dogfs::nodes
