#include "nodes/metadata/requests/lease_batch.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/reserved_names.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::nodes {
namespace {

using metadata::LeasePurpose;

constexpr uint32_t kNamesWithSingleGrant = 256;
constexpr uint32_t kReadAndEnter = 5;
constexpr Duration kDeniedLeaseRetry = 1min;
// The next two limits bound the work that one query causes.
constexpr size_t kNamesSearchedAheadMax = 32'768;
// The last page may exceed this, and still fits a frame.
constexpr size_t kGrantedPageBytesMax = limits::kFrameMessageBytesMax / 4;

Duration lease_retry_after(const Error& error) {
  return error.is(Code::kPrecondition) ? metadata::kRenewalHeldFor : kDeniedLeaseRetry;
}

size_t estimated_page_bytes(const metadata::Listing& page) {
  constexpr size_t kFixedBytesPerEntry = 200;
  size_t bytes = 0;
  for (const metadata::ListEntry& entry : page.entries) {
    const metadata::InodeAttributes& inode = entry.attributes.inode;
    bytes += kFixedBytesPerEntry + entry.name.size() + entry.attributes.link_target.size() +
             2 * (inode.owner.size() + inode.group.size() + inode.protection.bytes());
  }
  return bytes;
}

// In the order of their names. Each name that it reads counts against `names_left`.
std::vector<InodeId> subdirectories_to_lease(metadata::LocalRows rows, InodeId directory,
                                             size_t& names_left, metadata::RowBudget budget) {
  std::vector<InodeId> found;
  const size_t most =
      std::min<size_t>(rows.posix().subdirectories(directory), metadata::kGrantsMax);
  for (std::string from; found.size() < most && names_left > 0 && budget.left(); --names_left) {
    const auto entry = rows.first_own_entry(directory, from);
    if (!entry) break;
    from = entry->name + '\0';
    if (entry->dentry.kind == metadata::EntryKind::kDirectory &&
        !metadata::is_hidden_name(entry->name) && !entry->name.starts_with(metadata::kReservedName))
      found.push_back(entry->dentry.id);
  }
  return found;
}

// kPrecondition if `read` needs locked rows, or those of another group.
template <class T>
Result<T> read_within_group(const metadata::Tables& tables,
                            const std::function<Result<T>()>& read) {
  if (!tables.local().partitioned()) return read();
  Result<T> outcome;
  if (metadata::read_in_single_group(tables, [&] { outcome = read(); }))
    return fail(Code::kPrecondition, "a transaction is changing the directory");
  return outcome;
}

}  // namespace

LeaseBatch::LeaseBatch(MetadataGroup& group, rights::Gatekeeper& gatekeeper, const rpc::Peer& peer,
                       const metadata::Question& question)
    : group_(group),
      gatekeeper_(gatekeeper),
      peer_(peer),
      question_(question),
      query_(std::get<metadata::DirectoryLeaseQuery>(question.query)),
      wanted_(query_.wanted ? std::vector{query_.wanted} : query_.directories),
      grant_{.token = query_.token,
             .mount = query_.mount,
             .is_user = peer.principal.role == trust::Role::kUser ||
                        (question.asker && !question.asker->root)},
      unwalked_(query_.trees.rbegin(), query_.trees.rend()),
      names_left_(kNamesSearchedAheadMax) {}

bool LeaseBatch::is_leased(InodeId directory) const {
  const metadata::DirectoryLeaseIndex& leases = rows().directory_leases();
  return leases.row(leases.holder_of(query_.token), directory).is_leased;
}

Result<void> LeaseBatch::check_grant(InodeId directory, LeasePurpose purpose) const {
  if (group_.leases().refusal_time(query_.token, directory) > Duration())
    return fail(Code::kPrecondition, "other clients change directory {}", directory);
  return metadata::check_lease_grant(rows(), query_.token, directory, purpose);
}

// A refusal is not audited, since no program has asked this question.
metadata::QueryResponse LeaseBatch::ask(metadata::Query query) {
  const metadata::StateMachine& state = group_.state();
  metadata::Question asked{std::move(query), question_.asker};
  return gatekeeper_.answer(state, peer_, asked, [&] {
    return state.answer(asked.query, asked.asker ? &*asked.asker : nullptr);
  });
}

// With 0 names it only checks the caller's rights.
Result<metadata::LeaseGrant> LeaseBatch::read(InodeId directory, uint32_t names) {
  using Grant = metadata::LeaseGrant;
  return read_within_group<Grant>(group_.state().tables(), [&]() -> Result<Grant> {
    TRY(inspected,
        ask(metadata::InodeQuery{.inode = {{InodeId(), directory}, {}}, .access = kReadAndEnter}));
    auto& found = std::get<metadata::InodeFound>(inspected);
    const std::string& path = found.opening.path;
    if (found.obstacle != metadata::Obstacle::kNone ||
        metadata::is_bookkeeping(path.substr(0, path.find('/', 1))))
      return fail(Code::kNotFound, "there is no directory {} to lease", directory);
    Grant grant{.directory = directory,
                .status = std::move(found.status),
                .path = path,
                .rights = gatekeeper_.lease_rights(peer_, question_.asker, path)};
    // This also refuses users the root, whose listing hides buckets that a lookup finds.
    if ((grant.rights & metadata::kLeaseLists) == 0)
      return fail(Code::kDenied, "no lasting right lists directory {}", directory);
    if (names == 0) return grant;
    TRY(page, ask(metadata::ListQuery{
                  .path = path, .after = {}, .limit = names, .directory = directory}));
    grant.page = std::get<metadata::Listing>(std::move(page));
    return grant;
  });
}

bool LeaseBatch::admits(InodeId directory) {
  Result<void> admitted = check_grant(directory, LeasePurpose::kNames);
  if (admitted && !is_leased(directory))
    if (const auto readable = read(directory, 0); !readable) admitted = fail(readable.error());
  if (!admitted) refusals_[directory] = lease_retry_after(admitted.error());
  return admitted.has_value();
}

// The caller has to see the file, or else, if its name lies in another group, the home.
bool LeaseBatch::admits_home(const metadata::InodeName& file) {
  if (!rows().owns(file.file.file) || !check_grant(file.file.home, LeasePurpose::kHome))
    return false;
  if (peer_.principal.role != trust::Role::kUser) return true;
  const auto seen = read_within_group<bool>(group_.state().tables(), [&]() -> Result<bool> {
    TRY(found, ask(metadata::InodeQuery{.inode = file}));
    return std::get<metadata::InodeFound>(found).obstacle == metadata::Obstacle::kNone;
  });
  return seen.value_or(false) || read(file.file.home, 0);
}

bool LeaseBatch::grants_batches() const {
  return group_.state().settings().cluster_version >= metadata::kLeaseBatchesVersion;
}

bool LeaseBatch::may_choose_ahead() const {
  return !unwalked_.empty() && ahead_.size() < metadata::kGrantsMax &&
         walked_.size() < 4 * metadata::kGrantsMax;
}

// Goes depth first, as programs walk, and only through directories that get their lease now.
void LeaseBatch::choose_next_ahead() {
  const InodeId directory = unwalked_.back();
  unwalked_.pop_back();
  const bool is_wanted = std::ranges::count(wanted_, directory) > 0;
  if (!walked_.insert(directory).second ||
      (is_wanted ? refusals_.contains(directory) : !admits(directory)))
    return;
  if (!is_wanted) ahead_.push_back(directory);
  if (is_leased(directory)) return;
  if (!is_wanted) grant_.more.push_back(directory);
  const std::vector<InodeId> below =
      subdirectories_to_lease(rows(), directory, names_left_, group_.budget());
  unwalked_.insert(unwalked_.end(), below.rbegin(), below.rend());
}

// The state may change between two calls, as it may before the log entry, which checks again.
bool LeaseBatch::choose_some() {
  for (const metadata::RowBudget budget = group_.budget(); budget.left();) {
    if (wanted_done_ < wanted_.size()) {
      const InodeId directory = wanted_[wanted_done_++];
      if (admits(directory) && !is_leased(directory)) grant_.more.push_back(directory);
    } else if (grants_batches() && may_choose_ahead()) {
      choose_next_ahead();
    } else if (grants_batches() && files_done_ < query_.files.size()) {
      const metadata::InodeName& file = query_.files[files_done_++];
      if (admits_home(file) && homes_.insert(file.file.home).second && !is_leased(file.file.home))
        grant_.homes.push_back(file.file.home);
    } else {
      return true;
    }
  }
  return false;
}

std::optional<metadata::GrantDirectoryLease> LeaseBatch::chosen() const {
  if (!grant_.is_batch()) return std::nullopt;
  metadata::GrantDirectoryLease grant = grant_;
  if (!grants_batches()) grant.directory = std::exchange(grant.more, {}).front();
  return grant;
}

void LeaseBatch::refuse(const Error& error) { refusal_of_all_ = lease_retry_after(error); }

// A writer may have come while the grant was being committed.
metadata::LeaseGrant LeaseBatch::grant_of(InodeId directory, uint32_t names) {
  Duration refused_for = group_.leases().refusal_time(query_.token, directory);
  if (const auto refusal = refusals_.find(directory); refusal != refusals_.end())
    refused_for = std::max(refused_for, refusal->second);
  if (!is_leased(directory))
    refused_for = std::max({refused_for, refusal_of_all_, metadata::kRenewalHeldFor});
  if (refused_for == Duration()) {
    if (names == 0) return {.directory = directory};
    auto grant = read(directory, names);
    if (grant) return *std::move(grant);
    refused_for = lease_retry_after(grant.error());
  }
  refused_for = std::max(refused_for, metadata::kRenewalHeldFor);
  return {.directory = directory, .refused_for_ms = static_cast<uint32_t>(to_ms(refused_for))};
}

void LeaseBatch::report(metadata::DirectoryLeaseAnswer& out) {
  if (query_.wanted) {
    metadata::LeaseGrant grant = grant_of(query_.wanted, kNamesWithSingleGrant);
    out.granted = std::move(grant.status);
    out.page = std::move(grant.page);
    out.refused_for_ms = grant.refused_for_ms;
    return;
  }
  const uint32_t page_names = std::clamp<uint32_t>(query_.names, 1, limits::kListPageMax);
  size_t names = 0;
  size_t bytes = 0;
  const metadata::RowBudget budget = group_.budget();
  for (const InodeId directory : wanted_) {
    const bool has_room = names <= query_.names && bytes < kGrantedPageBytesMax && budget.left();
    const auto& grant = out.grants.emplace_back(grant_of(directory, has_room ? page_names : 0));
    names += grant.page.entries.size();
    bytes += grant.path.size() + estimated_page_bytes(grant.page) +
             (grant.status ? grant.status->protection.bytes() : 0);
  }
  for (const InodeId directory : ahead_)
    if (is_leased(directory)) out.grants.push_back({.directory = directory});
  for (const InodeId home : homes_)
    if (is_leased(home) && group_.leases().refusal_time(query_.token, home) == Duration())
      out.homes.push_back(home);
}

}  // namespace dogfs::nodes
