#pragma once
// LocalRows: a read-only view of one metadata group's rows, for the leader's loops, the guards and
// the checkers. Its reads lock nothing, wait for no transaction and see no other group. An
// operation may use them to choose its work, or for state that each group keeps for itself, such as
// sessions.
//
// It is passed by value. Returned references are valid until the store changes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/api/queries.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/row_store.h"

namespace dogfs::metadata {

struct NamedDentry {
  std::string name;
  DentryRow dentry;
};

class LocalRows {
 public:
  explicit LocalRows(const RowStore& store) : store_(store) {}

  const BTreeView& tree() const { return store_.tree(); }
  const UsageIndex& usage() const { return store_.indexes().usage; }
  const LeaseIndex& leases() const { return store_.indexes().leases; }
  const DirectoryLeaseIndex& directory_leases() const { return store_.indexes().directory_leases; }
  const ObjectIndex& objects() const { return store_.indexes().objects; }
  const EventIndex& events() const { return store_.indexes().events; }
  const PosixIndex& posix() const { return store_.indexes().posix; }
  const GroupIndex& groups() const { return store_.indexes().groups; }
  const WorkIndex& work() const { return store_.indexes().work; }
  const GarbageIndex& garbage() const { return store_.indexes().garbage; }
  const RewriteIndex& rewrites() const { return store_.indexes().rewrites; }
  const SnapshotIndex& snapshots() const { return store_.indexes().snapshots; }

  // --- Counts and byte totals ---
  const Counters& counters() const { return store_.indexes().space.counters(); }
  uint64_t row_bytes() const { return store_.indexes().space.row_bytes(); }
  SpaceCounts space() const;
  // Extrapolates from this group the cluster's bytes in replicas of small-file blocks (packs).
  uint64_t estimated_pack_log_bytes() const;
  // A bound for a walk towards the root, which only a loop of damaged rows can reach.
  uint64_t levels_max() const;
  // These three recompute the indexes' totals by a full scan, for invariant checks.
  Counters recount_counters() const { return SpaceIndex::recount_counters(tree(), groups()); }
  UsageRecount recount_usage() const { return usage().recount(tree(), groups()); }
  bool space_adds_up() const;

  // --- This metadata group ---
  const GroupRow& group() const { return groups().row(); }
  SlotRange slots() const { return group().slots; }
  bool partitioned() const { return groups().partitioned(); }
  bool owns_slot(Slot slot) const { return slots().contains(slot); }
  // Whether the rows of this inode, and the times of this directory, belong to this metadata group.
  bool owns(InodeId inode) const { return owns_slot(slot_of(inode)); }
  // Whether this metadata group may append to the pack (container of small files) with this path.
  bool keeps_pack(std::string_view path) const;
  const SharedDirectory* shared(InodeId directory) const { return groups().shared(directory); }
  std::optional<SharedFile> shared(FileHandle file) const;
  bool is_shared_directory(const DentryRow& entry) const;
  SharingMarks marks() const;
  // Whether each group does its own part of the work on shared directories (kLocalGroupsVersion).
  bool shares_work() const;
  // Whether the directory spans groups and has a quota, which is then divided among those groups.
  bool lends(InodeId directory) const;
  std::optional<DecisionRow> decision(const TransactionId& transaction) const;
  // The stored response to a request that was applied in this metadata group.
  std::optional<Response> result(ClientId client, RequestId request) const;

  // --- Names ---
  // The first of the directory's names among these keys.
  std::optional<NamedDentry> entry_among(InodeId directory, const KeyInterval& keys) const;
  // The first name from `from` on. first_own_entry() skips the copies of other groups' names.
  std::optional<NamedDentry> first_held_entry(InodeId directory, std::string_view from) const;
  std::optional<NamedDentry> first_own_entry(InodeId directory, std::string_view from) const;
  // The directory's name as this group knows it; in a view of a snapshot, its name at that time.
  std::optional<std::string_view> name_of_directory(InodeId directory) const;

  // --- This group's background work ---
  // A directory of the root, if it exists and this group does its background work.
  std::optional<InodeId> own_top_directory(std::string_view name) const;
  // The key of the next queued removal, either of trees that span groups or of all other entries.
  std::optional<std::string> next_removal(const std::string& after, bool of_shared_tree) const;
  // The next removed directory that spans groups, and still has entries that this group must free.
  std::optional<InodeId> next_directory_to_sweep(InodeId after) const;
  // A bucket without a legacy version directory, whose other groups have yet to be told so.
  std::optional<InodeId> bucket_to_settle() const;

 private:
  const RowStore& store_;
};

}  // namespace dogfs::metadata
