#pragma once
// LocalRows: the unguarded, read-only view of a RowStore, for the leader's loops, the guards and
// the checkers. Its reads lock nothing, wait for no transaction and see no other group. A rule may
// use them to choose its work, or for state that each group keeps for itself, such as sessions.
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
  const ObjectIndex& objects() const { return store_.indexes().objects; }
  const PosixIndex& posix() const { return store_.indexes().posix; }
  const GroupIndex& groups() const { return store_.indexes().groups; }
  const WorkIndex& work() const { return store_.indexes().work; }
  const GarbageIndex& garbage() const { return store_.indexes().garbage; }
  const RewriteIndex& rewrites() const { return store_.indexes().rewrites; }
  const SnapshotIndex& snapshots() const { return store_.indexes().snapshots; }

  // --- Sums ---
  const Counters& counters() const { return store_.indexes().space.counters(); }
  uint64_t row_bytes() const { return store_.indexes().space.row_bytes(); }
  SpaceCounts space() const;
  // SpaceCounts::pack_log_bytes of the cluster, if all groups were like this group.
  uint64_t estimated_pack_log_bytes() const;
  // A bound for a walk towards the root, which only a mutant's cycle can reach.
  uint64_t levels_max() const;
  // For the checkers. Each of these three scans all rows.
  Counters recount_counters() const { return SpaceIndex::recount_counters(tree(), groups()); }
  UsageRecount recount_usage() const { return usage().recount(tree(), groups()); }
  bool space_adds_up() const;

  // --- The group ---
  const GroupRow& group() const { return groups().row(); }
  SlotRange slots() const { return group().slots; }
  bool partitioned() const { return groups().partitioned(); }
  bool owns_slot(Slot slot) const { return slots().contains(slot); }
  // Whether the rows of this inode, and the times of this directory, belong to this group.
  bool owns(InodeId inode) const { return owns_slot(slot_of(inode)); }
  // Whether this group may open the pack with this path.
  bool keeps_pack(std::string_view path) const;
  const SharedDirectory* shared(InodeId directory) const { return groups().shared(directory); }
  std::optional<SharedFile> shared(FileHandle file) const;
  bool is_shared_directory(const DentryRow& entry) const;
  SharingMarks marks() const;
  // Whether each group does its own part of the work on shared directories (kLocalGroupsVersion).
  bool shares_work() const;
  // Whether the directory is shared and has a quota, of which the groups hold credits.
  bool lends(InodeId directory) const;
  std::optional<DecisionRow> decision(const TransactionId& transaction) const;
  // The stored response to a request that was applied in this group.
  std::optional<Response> result(ClientId client, RequestId request) const;

  // --- Names ---
  // The first of the directory's names among these keys.
  std::optional<NamedDentry> entry_among(InodeId directory, const KeyInterval& keys) const;
  // The first name from `from` on. first_own_entry() skips the copies of other groups' names.
  std::optional<NamedDentry> first_held_entry(InodeId directory, std::string_view from) const;
  std::optional<NamedDentry> first_own_entry(InodeId directory, std::string_view from) const;
  // In the overlay of a tree snapshot, the name at that time. Otherwise the name in this group.
  std::optional<std::string_view> name_of_directory(InodeId directory) const;

  // --- This group's background work ---
  // A directory of the root, if it exists and this group does its background work.
  std::optional<InodeId> own_top_directory(std::string_view name) const;
  // The key of the next outbox row of a removal: among the shared trees, or among the rest.
  std::optional<std::string> next_removal(const std::string& after, bool of_shared_tree) const;
  // The next shared directory in removal in which this group owns a name.
  std::optional<InodeId> next_directory_to_sweep(InodeId after) const;
  // A bucket whose other groups do not know yet that it has no directory kOldVersions.
  std::optional<InodeId> bucket_to_settle() const;

 private:
  const RowStore& store_;
};

}  // namespace dogfs::metadata
