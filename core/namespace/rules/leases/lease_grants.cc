#include "core/namespace/rules/leases/lease_grants.h"

#include <variant>

#include "core/namespace/rules/leases/lease_conflicts.h"
#include "core/namespace/store/groups/packing.h"

namespace dogfs::metadata {
namespace {

constexpr int kLeaseRowsErasedPerEntry = 1024;

void put_lease_row(Tables& tables, Epoch holder, InodeId directory, DirectoryLeaseRow row) {
  tables.store().put_row(
      key::directory_lease(tables.local().slots().group(), holder, directory),
      row.is_leased || row.is_ancestor ? std::optional(pack(row)) : std::nullopt);
}

void mark_leased_path(Tables& tables, Epoch holder, InodeId directory) {
  const LocalRows rows = tables.local();
  for (; directory; directory = rows.usage().summary(directory).traits.parent) {
    const DirectoryLeaseRow row = rows.directory_leases().row(holder, directory);
    if (row.is_ancestor) return;
    put_lease_row(tables, holder, directory, {.is_leased = row.is_leased, .is_ancestor = true});
  }
}

void set_leased(Tables& tables, Epoch holder, InodeId directory, bool is_leased) {
  DirectoryLeaseRow row = tables.local().directory_leases().row(holder, directory);
  row.is_leased = is_leased;
  put_lease_row(tables, holder, directory, row);
  if (is_leased)
    mark_leased_path(tables, holder, tables.local().usage().summary(directory).traits.parent);
}

Result<> check_leasable(LocalRows rows, Epoch holder, InodeId directory) {
  if (rows.usage().find(directory) == nullptr || !rows.owns(directory) ||
      !rows.groups().has_names_at_home(directory))
    return fail(Code::kPrecondition, "directory {} is gone, or spans metadata groups", directory);
  const DirectoryLeaseIndex& leases = rows.directory_leases();
  if (leases.row_count() >= kLeaseRowsMax ||
      leases.rows_of(holder).directories.size() >= kLeaseRowsPerHolderMax ||
      (!holder && leases.holders().size() >= kLeaseHoldersMax))
    return fail(Code::kNoSpace, "the metadata group has too many leases on directories");
  return {};
}

}  // namespace

Result<> check_lease_grant(LocalRows rows, const GrantDirectoryLease& grant) {
  if (grant.token == 0) return fail(Code::kInvalid, "a lease on a directory needs a token");
  TRY_VOID(check_leasable(rows, rows.directory_leases().holder_of(grant.token), grant.directory));
  if (is_locked_against_lease(rows, grant.directory))
    return fail(Code::kPrecondition, "a transaction is changing directory {}", grant.directory);
  return {};
}

Response apply(Tables& tables, const EntryContext& entry, const GrantDirectoryLease& operation) {
  TRY_VOID(check_lease_grant(tables.local(), operation));
  Epoch holder = tables.local().directory_leases().holder_of(operation.token);
  if (!holder) {
    holder = Epoch(entry.index.value);
    tables.store().write(key::directory_lease(tables.local().slots().group(), holder, {}),
                         pack(LeaseHolderRow{operation.token, operation.mount, operation.is_user}));
  }
  set_leased(tables, holder, operation.directory, true);
  return Done{};
}

Response apply(Tables& tables, const EntryContext&, const EndDirectoryLeases& operation) {
  for (const RecalledLease& lease : operation.leases)
    set_leased(tables, lease.holder, lease.whole ? InodeId() : lease.directory, false);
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
  // A user has to ask for the lease, since the right to list the directory is not checked here.
  const auto* create = std::get_if<CreateEntry>(&operation);
  if (create == nullptr || !leases.row(holder, create->directory).is_leased ||
      leases.holders().at(holder).is_user || !check_leasable(tables.local(), holder, directory))
    return;
  set_leased(tables, holder, directory, true);
  done->copied = holder.value;
}

}  // namespace dogfs::metadata
