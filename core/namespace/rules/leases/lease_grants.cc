#include "core/namespace/rules/leases/lease_grants.h"

#include <algorithm>
#include <tuple>
#include <variant>

#include "core/namespace/rules/leases/lease_conflicts.h"
#include "core/namespace/store/groups/packing.h"

namespace dogfs::metadata {
namespace {

constexpr int kLeaseRowsErasedPerEntry = 1024;

void put_lease_row(Tables& tables, Epoch holder, InodeId directory, DirectoryLeaseRow row) {
  tables.store().put_row(key::directory_lease(tables.local().slots().group(), holder, directory),
                         row.is_empty() ? std::nullopt : std::optional(pack(row)));
}

void mark_leased_path(Tables& tables, Epoch holder, InodeId directory) {
  const LocalRows rows = tables.local();
  for (; directory; directory = rows.usage().summary(directory).traits.parent) {
    DirectoryLeaseRow row = rows.directory_leases().row(holder, directory);
    if (row.is_ancestor) return;
    row.is_ancestor = true;
    put_lease_row(tables, holder, directory, row);
  }
}

void set_leased(Tables& tables, Epoch holder, InodeId directory, bool is_leased) {
  DirectoryLeaseRow row = tables.local().directory_leases().row(holder, directory);
  row.is_leased = is_leased;
  row.is_untold = {};
  put_lease_row(tables, holder, directory, row);
  if (is_leased)
    mark_leased_path(tables, holder, tables.local().usage().summary(directory).traits.parent);
}

Result<> check_leasable(LocalRows rows, Epoch holder, InodeId directory, LeasePurpose purpose) {
  const bool exists = rows.usage().find(directory) != nullptr;
  if (!directory || !rows.owns(directory) || !rows.groups().has_names_at_home(directory) ||
      (purpose == LeasePurpose::kNames && !exists))
    return fail(Code::kPrecondition, "directory {} is gone, or spans metadata groups", directory);
  const DirectoryLeaseIndex& leases = rows.directory_leases();
  const DirectoryLeaseRow row = leases.row(holder, directory);
  if (row.is_untold.value)
    return fail(Code::kPrecondition, "the lease on directory {} is being recalled", directory);
  if (row.is_leased) return {};
  if (leases.row_count() >= kLeaseRowsMax ||
      leases.rows_of(holder).directories.size() >= kLeaseRowsPerHolderMax ||
      (!holder && leases.holders().size() >= kLeaseHoldersMax))
    return fail(Code::kNoSpace, "the metadata group has too many leases on directories");
  return {};
}

Result<> grant_one_lease(Tables& tables, const EntryContext& entry,
                         const GrantDirectoryLease& grant, InodeId directory,
                         LeasePurpose purpose) {
  TRY_VOID(check_lease_grant(tables.local(), grant.token, directory, purpose));
  Epoch holder = tables.local().directory_leases().holder_of(grant.token);
  if (!holder) {
    holder = Epoch(entry.index.value);
    tables.store().write(key::directory_lease(tables.local().slots().group(), holder, {}),
                         pack(LeaseHolderRow{grant.token, grant.mount, grant.is_user}));
  }
  set_leased(tables, holder, directory, true);
  return {};
}

void end_untold_lease(Tables& tables, const RecalledLease& lease) {
  DirectoryLeaseRow row = tables.local().directory_leases().row(lease.holder, lease.directory);
  if (!row.is_leased) return;
  row.is_leased = false;
  row.is_untold = {true};
  put_lease_row(tables, lease.holder, lease.directory, row);
}

void set_suspension(Tables& tables, Epoch holder, LogIndex entry) {
  const auto& holders = tables.local().directory_leases().holders();
  const auto found = holders.find(holder);
  if (found == holders.end()) return;
  LeaseHolderRow row = found->second;
  row.suspended_by = {entry};
  tables.store().write(key::directory_lease(tables.local().slots().group(), holder, {}), pack(row));
}

// Clears all marks of the tree, since mark_leased_path() stops at the first mark that it finds.
void unmark_unleased_tree(Tables& tables, const RecalledLease& tree) {
  const DirectoryLeaseIndex& leases = tables.local().directory_leases();
  const auto below = lease_rows_in_tree(tables.local(), tree.holder, tree.directory);
  const auto is_leased = [&](InodeId id) { return leases.row(tree.holder, id).is_leased; };
  if (std::ranges::any_of(below, is_leased)) return;
  for (const InodeId id : below)
    put_lease_row(tables, tree.holder, id, {.is_untold = leases.row(tree.holder, id).is_untold});
}

}  // namespace

Result<> check_lease_grant(LocalRows rows, uint64_t token, InodeId directory,
                           LeasePurpose purpose) {
  if (token == 0) return fail(Code::kInvalid, "a lease on a directory needs a token");
  TRY_VOID(check_leasable(rows, rows.directory_leases().holder_of(token), directory, purpose));
  if (is_locked_against_lease(rows, directory))
    return fail(Code::kPrecondition, "a transaction is changing directory {}", directory);
  return {};
}

std::vector<InodeId> lease_rows_in_tree(LocalRows rows, Epoch holder, InodeId top) {
  std::vector<InodeId> found;
  const uint64_t levels_max = rows.levels_max();
  for (const InodeId directory : rows.directory_leases().rows_of(holder).directories) {
    InodeId above = directory;
    for (uint64_t left = levels_max; above && above != top && left > 0; --left)
      above = rows.usage().summary(above).traits.parent;
    if (above && above == top) found.push_back(directory);
  }
  return found;
}

Response apply(Tables& tables, const EntryContext& entry, const GrantDirectoryLease& operation) {
  if (operation.directory || !operation.is_batch())
    TRY_VOID(grant_one_lease(tables, entry, operation, operation.directory, LeasePurpose::kNames));
  for (const InodeId directory : operation.more)
    std::ignore = grant_one_lease(tables, entry, operation, directory, LeasePurpose::kNames);
  for (const InodeId home : operation.homes)
    std::ignore = grant_one_lease(tables, entry, operation, home, LeasePurpose::kHome);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const EndDirectoryLeases& operation) {
  set_suspension(tables, operation.suspended, entry.index);
  set_suspension(tables, operation.resumed, {});
  for (const RecalledLease& lease : operation.leases)
    set_leased(tables, lease.holder, lease.whole ? InodeId() : lease.directory, false);
  for (const RecalledLease& lease : operation.untold) end_untold_lease(tables, lease);
  for (const RecalledLease& tree : operation.trees) unmark_unleased_tree(tables, tree);
  const DirectoryLeaseIndex& leases = tables.local().directory_leases();
  const Epoch ended = leases.next_to_erase();
  for (int left = kLeaseRowsErasedPerEntry; left > 0 && !leases.rows_of(ended).directories.empty();
       --left)
    put_lease_row(tables, ended, *leases.rows_of(ended).directories.begin(), {});
  return Done{};
}

void follow_own_change(Tables& tables, const Operation& operation, Response& response) {
  const DirectoryLeaseIndex& leases = tables.local().directory_leases();
  auto* done = response ? std::get_if<InodeChanged>(&*response) : nullptr;
  if (done == nullptr || done->obstacle != Obstacle::kNone || !done->status.is_directory()) return;
  const Epoch holder = leases.holder_of(lease_token_of(operation));
  if (!holder) return;
  const InodeId directory = done->status.file.file;
  if (std::holds_alternative<RemoveEntry>(operation)) put_lease_row(tables, holder, directory, {});
  if (const auto* move = std::get_if<MoveEntry>(&operation)) {
    if (done->replaced && done->replaced != directory)
      put_lease_row(tables, holder, done->replaced, {});
    if (leases.rows_on(directory).contains(holder))
      mark_leased_path(tables, holder, move->to_directory);
  }
  const auto* create = std::get_if<CreateEntry>(&operation);
  if (create == nullptr || !leases.row(holder, create->directory).is_leased ||
      (leases.holders().at(holder).is_user && (create->lease_rights & kLeaseLists) == 0) ||
      !check_leasable(tables.local(), holder, directory, LeasePurpose::kNames))
    return;
  set_leased(tables, holder, directory, true);
  done->copied = holder.value;
}

}  // namespace dogfs::metadata
