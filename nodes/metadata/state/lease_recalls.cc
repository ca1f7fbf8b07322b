#include "nodes/metadata/state/lease_recalls.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/leases/lease_grants.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kContentionPauseMin = 10s;
constexpr Duration kContentionPauseMax = 320s;
constexpr size_t kContendedDirectoriesMax = 16'384;
constexpr Duration kLeaseEndRetry = 100ms;
// A holder that confirms no recall for this long is suspended. On a far link that may happen in
// each recall, and costs a log entry and a later renewal; the holder keeps its other leases.
constexpr Duration kSuspendedAfter = 500ms;
// The rows of a mount that is idle or dead are kept for this long, unless a writer needs them.
constexpr Duration kIdleHolderKeptFor = 1h;
// With more leases in a changed tree, the writer waits for one entry that ends all of the holder's.
constexpr size_t kRecallsInTreeMax = 4 * metadata::kRecallsMax;

// Clock rates may differ by more than a lease allows for, if --lease-drift-percent says so.
Duration lease_silence(MetadataGroup& group) {
  const auto percent =
      static_cast<int64_t>(group.host().core().options().lease_drift_percent.value_or(0));
  return std::max(metadata::kDirectoryLeaseSilence,
                  metadata::kDirectoryLeaseTime * (100 + percent) / 100);
}

}  // namespace

const metadata::DirectoryLeaseIndex& LeaseRecalls::index() const {
  return group_.state().tables().local().directory_leases();
}

void LeaseRecalls::follow_term() {
  if (!group_.leading() || term_ == group_.term()) return;
  term_ = group_.term();
  elected_ = env_.now();
  elected_at_index_ = group_.host().core().last().index;
  holders_.clear();
  emptied_trees_.clear();
}

Task<> LeaseRecalls::watch_terms() {
  for (;; co_await group_.host().role_changed().wait()) {
    follow_term();
    changed_.notify();
  }
}

// The previous leader may have renewed the leases just before the election.
LeaseRecalls::Holder& LeaseRecalls::holder(Epoch epoch) {
  follow_term();
  Instant until = elected_ + lease_silence(group_);
  if (epoch.value > elected_at_index_.value) until = env_.now();
  return holders_.try_emplace(epoch, Holder{until}).first->second;
}

bool LeaseRecalls::is_held(const metadata::RecalledLease& lease) const {
  return lease.whole ? index().holders().contains(lease.holder)
                     : index().row(lease.holder, lease.directory).is_leased;
}

void LeaseRecalls::begin_recall(Holder& from, InodeId directory) {
  if (from.recalls.contains(directory)) return;
  from.recalls[directory] = from.last_recall = ++last_recall_;
  changed_.notify();
}

// The rows tell any leader which leases have ended while their holder was idle.
void LeaseRecalls::recall_untold(Epoch epoch, Holder& from) {
  for (const InodeId directory : index().rows_of(epoch).untold) begin_recall(from, directory);
}

void LeaseRecalls::dismiss(uint64_t token) {
  if (const Epoch epoch = index().holder_of(token)) begin_recall(holder(epoch), {});
}

bool LeaseRecalls::spares_other_leases() const {
  return group_.state().settings().cluster_version >= metadata::kLeaseBatchesVersion;
}

// Nothing: all leases of the holder have to end.
std::optional<std::vector<InodeId>> LeaseRecalls::leases_in_tree(
    const metadata::RecalledLease& lease) const {
  if (!spares_other_leases() || lease.directory == metadata::kRootDirectory) return std::nullopt;
  auto below =
      metadata::lease_rows_in_tree(group_.state().tables().local(), lease.holder, lease.directory);
  std::erase_if(below, [&](InodeId id) { return !index().row(lease.holder, id).is_leased; });
  if (below.size() > kRecallsInTreeMax) return std::nullopt;
  return below;
}

void LeaseRecalls::note_contention(const metadata::RecalledLease& lease) {
  const Instant now = env_.now();
  if (contended_.size() >= kContendedDirectoriesMax) contended_.clear();
  Contention& known = contended_[lease.directory];
  if (now >= known.until) {
    const bool is_repeated = now < known.until + known.pause;
    const Duration pause =
        is_repeated ? std::min(2 * known.pause, kContentionPauseMax) : kContentionPauseMin;
    known = {now + pause, pause};
  }
  known.whole |= lease.whole;
}

// False: the deadline has passed, or this server leads no more.
Task<bool> LeaseRecalls::await_ends(std::vector<metadata::RecalledLease> leases, Instant deadline) {
  const Term term = group_.term();
  for (const metadata::RecalledLease& lease : leases)
    if (is_held(lease))
      begin_recall(holder(lease.holder), lease.whole ? InodeId() : lease.directory);
  const auto lasts = [this](const metadata::RecalledLease& lease) { return is_held(lease); };
  while (group_.leads(term) && std::ranges::any_of(leases, lasts))
    if (!co_await changed_.wait_until(deadline)) co_return false;
  co_return group_.leads(term);
}

Task<> LeaseRecalls::recall(std::vector<metadata::RecalledLease> leases, Instant deadline) {
  if (!group_.leading()) co_return;
  const Term term = group_.term();
  std::vector<metadata::RecalledLease> concerned;
  std::vector<metadata::RecalledLease> trees;
  for (const metadata::RecalledLease& lease : leases) {
    note_contention(lease);
    const auto below = lease.whole ? leases_in_tree(lease) : std::nullopt;
    (below ? trees : concerned).push_back(lease);
    if (below)
      for (const InodeId directory : *below) concerned.push_back({lease.holder, directory});
  }
  if (!co_await await_ends(std::move(concerned), deadline) || trees.empty()) co_return;
  follow_term();
  emptied_trees_.insert(trees.begin(), trees.end());
  changed_.notify();
  const auto is_pending = [this](const auto& tree) { return emptied_trees_.contains(tree); };
  while (group_.leads(term) && std::ranges::any_of(trees, is_pending))
    if (!co_await changed_.wait_until(deadline)) co_return;
  // A holder that keeps making directories in the tree would starve the writer.
  std::erase_if(trees, [this](const metadata::RecalledLease& tree) {
    return !index().row(tree.holder, tree.directory).is_ancestor;
  });
  if (group_.leads(term)) co_await await_ends(std::move(trees), deadline);
}

bool LeaseRecalls::outwaits_earlier_term() {
  follow_term();
  return env_.now() < elected_ + lease_silence(group_) + kLeaseEndRetry &&
         std::ranges::any_of(
             holders_, [](const auto& known) { return known.second.owes_confirmation(); });
}

void LeaseRecalls::note_suspensions() {
  std::map<Epoch, Suspension> current;
  for (const auto& [epoch, row] : index().holders()) {
    const LogIndex entry = row.suspended_by.value;
    if (!entry) continue;
    const auto known = suspensions_.find(epoch);
    const bool is_known = known != suspensions_.end() && known->second.entry == entry;
    current[epoch] = is_known ? known->second : Suspension{entry, env_.now()};
  }
  suspensions_ = std::move(current);
}

bool LeaseRecalls::is_suspended(Epoch epoch) {
  const auto row = index().holders().find(epoch);
  return row != index().holders().end() &&
         (row->second.suspended_by.value || holder(epoch).is_suspending);
}

// A snapshot may have brought a later suspension than this server has noted.
Instant LeaseRecalls::relies_until(Epoch epoch) {
  const Instant until = holder(epoch).relies_until;
  const auto noted = suspensions_.find(epoch);
  if (noted == suspensions_.end() ||
      noted->second.entry != index().holders().at(epoch).suspended_by.value)
    return until;
  return std::min(until, noted->second.applied + lease_silence(group_));
}

// The renewals stop before the entry is proposed, and resume only after an entry that follows it.
void LeaseRecalls::add_suspension(Epoch epoch, bool is_awaited,
                                  metadata::EndDirectoryLeases& ends) {
  Holder& known = holder(epoch);
  if (index().holders().at(epoch).suspended_by.value) {
    known.is_suspending = false;
    known.suspension_due = kNever;
    if (known.may_resume) ends.resumed = epoch;
    return;
  }
  if (!known.is_suspending) known.may_resume = false;
  known.is_suspending |= is_awaited && known.suspension_due <= env_.now();
  if (known.is_suspending) ends.suspended = epoch;
  known.suspension_due =
      is_awaited ? std::min(known.suspension_due, env_.now() + kSuspendedAfter) : kNever;
}

// An idle holder loses only the recalled leases. A silent holder loses all, since it may be dead,
// and each later leader would wait for it again.
void LeaseRecalls::add_due_ends(Epoch epoch, metadata::EndDirectoryLeases& ends,
                                Instant& next_due) {
  Holder& known = holder(epoch);
  std::vector<metadata::RecalledLease> awaited;
  for (const auto& [directory, number] : known.recalls) {
    if (number <= known.confirmed)
      ends.leases.push_back({epoch, directory, !directory});
    else if (!index().row(epoch, directory).is_untold.value)
      awaited.push_back({epoch, directory});
  }
  if (known.is_idle && !awaited.empty() && !known.recalls.contains({}) && spares_other_leases()) {
    ends.untold.insert(ends.untold.end(), awaited.begin(), awaited.end());
    awaited.clear();
  }
  const bool is_crowded = 2 * index().holders().size() > metadata::kLeaseHoldersMax ||
                          2 * index().row_count() > metadata::kLeaseRowsMax;
  const Duration kept_for = is_crowded ? waits::kClaimSilence : kIdleHolderKeptFor;
  const Instant due = relies_until(epoch) + (awaited.empty() ? kept_for : Duration());
  known.is_ending |= due <= env_.now();
  if (known.is_ending)
    ends.leases.push_back({.holder = epoch, .whole = true});
  else if (spares_other_leases())
    add_suspension(epoch, !awaited.empty(), ends);
  next_due = std::min({next_due, due, known.suspension_due});
}

metadata::EndDirectoryLeases LeaseRecalls::due_ends(Instant& next_due) {
  metadata::EndDirectoryLeases ends;
  for (const auto& [epoch, row] : index().holders()) add_due_ends(epoch, ends, next_due);
  ends.trees.assign(emptied_trees_.begin(), emptied_trees_.end());
  ends.leases.resize(std::min(ends.leases.size(), metadata::kRecallsMax));
  ends.untold.resize(std::min(ends.untold.size(), metadata::kRecallsMax));
  ends.trees.resize(std::min(ends.trees.size(), metadata::kTreeEndsMax));
  return ends;
}

Task<> LeaseRecalls::run(Nursery& children) {
  children.spawn(watch_terms());
  for (;;) {
    co_await group_.leadership();
    const auto current = co_await group_.catch_up();
    if (!current) {
      co_await env_.sleep(kLeaseEndRetry);
      continue;
    }
    Instant next_due = kNever;
    const metadata::EndDirectoryLeases ends = due_ends(next_due);
    if (ends == metadata::EndDirectoryLeases() && !index().next_to_erase()) {
      if (next_due == kNever)
        co_await changed_.wait();
      else
        co_await changed_.wait_until(next_due);
      continue;
    }
    const auto done = co_await current->propose(ends);
    if (!done || !current->lasts()) {
      co_await env_.sleep(kLeaseEndRetry);
      continue;
    }
    for (const metadata::RecalledLease& lease : ends.leases)
      holder(lease.holder).recalls.erase(lease.directory);
    for (const metadata::RecalledLease& lease : ends.untold)
      holder(lease.holder).recalls.erase(lease.directory);
    for (const metadata::RecalledLease& tree : ends.trees) emptied_trees_.erase(tree);
    std::erase_if(holders_,
                  [this](const auto& known) { return !index().holders().contains(known.first); });
    changed_.notify();
  }
}

bool LeaseRecalls::hear(const metadata::DirectoryLeaseQuery& query, uint64_t rights_version) {
  const Epoch epoch = index().holder_of(query.token);
  if (!epoch) return false;
  Holder& known = holder(epoch);
  const bool is_first = !known.rights_version;
  // A new leader does not know which rights a user had when its leases were granted.
  const bool may_have_other_rights =
      is_first ? epoch.value <= elected_at_index_.value : known.rights_version != rights_version;
  known.rights_version = rights_version;
  if ((may_have_other_rights && !query.follows_rights && index().holders().at(epoch).is_user) ||
      index().rows_of(epoch).directories.size() >= metadata::kLeaseRowsPerHolderMax)
    begin_recall(known, {});
  recall_untold(epoch, known);

  const uint64_t confirmed = query.term == term_ ? std::min(query.confirmed, known.last_recall) : 0;
  const bool confirms = std::ranges::any_of(known.recalls, [&](const auto& recall) {
    return known.confirmed < recall.second && recall.second <= confirmed;
  });
  if (confirms) {
    known.confirmed = confirmed;
    known.suspension_due = kNever;
  }
  if (query.pauses && query.term == term_ && query.sequence > known.last_query) {
    known.paused_by = query.sequence;
    known.relies_until = env_.now();
    known.is_idle = true;
  }
  known.last_query = std::max(known.last_query, query.sequence);
  known.is_ending |= query.ends;
  if (is_first || confirms || query.pauses || query.ends) changed_.notify();
  // A mount that is heard, but hears no answer, must not hold a writer up for ever.
  if (known.is_ending || query.pauses || query.sequence <= known.paused_by ||
      (known.owes_confirmation() && !confirms))
    return false;
  if (is_suspended(epoch)) {
    known.may_resume |= query.term == term_;
    changed_.notify();
    return false;
  }
  known.relies_until = env_.now() + lease_silence(group_);
  known.is_idle = false;
  return true;
}

Task<bool> LeaseRecalls::await_resumption(uint64_t token) {
  const Term term = group_.term();
  const Epoch epoch = index().holder_of(token);
  if (!is_suspended(epoch) || !holder(epoch).may_resume) co_return false;
  const Instant deadline = env_.now() + metadata::kRenewalHeldFor;
  while (group_.leads(term) && is_suspended(epoch))
    if (!co_await changed_.wait_until(deadline)) co_return false;
  co_return group_.leads(term);
}

Task<> LeaseRecalls::await_recall(uint64_t token) {
  const Term term = group_.term();
  const Epoch epoch = index().holder_of(token);
  const Instant deadline = env_.now() + metadata::kRenewalHeldFor;
  while (group_.leads(term) && index().holders().contains(epoch) &&
         !holder(epoch).owes_confirmation())
    if (!co_await changed_.wait_until(deadline)) co_return;
}

metadata::DirectoryLeaseAnswer LeaseRecalls::answer_for(uint64_t token) {
  const metadata::SlotRange slots = group_.state().tables().local().slots();
  metadata::DirectoryLeaseAnswer answer{.first_slot = slots.first,
                                        .last_slot = slots.last,
                                        .incarnation = group_.state().settings().incarnation,
                                        .term = group_.term()};
  const Epoch epoch = index().holder_of(token);
  if (!epoch || holder(epoch).is_ending) return answer;
  Holder& known = holder(epoch);
  recall_untold(epoch, known);
  answer.epoch = epoch;
  std::map<uint64_t, InodeId> oldest_first;
  for (const auto& [directory, number] : known.recalls)
    if (number > known.confirmed) oldest_first.emplace(number, directory);
  answer.renews = oldest_first.size() <= metadata::kRecallsMax;
  for (const auto& [number, directory] : oldest_first) {
    if (answer.recalled.size() == metadata::kRecallsMax) break;
    answer.recalled.push_back({epoch, directory, !directory});
    answer.last_recall = number;
  }
  if (answer.renews) answer.last_recall = known.last_recall;
  return answer;
}

Duration LeaseRecalls::refusal_time(uint64_t token, InodeId directory) {
  Duration longest{};
  if (const Epoch epoch = index().holder_of(token)) {
    const Holder& known = holder(epoch);
    if (known.is_ending || known.recalls.contains({}) || known.recalls.contains(directory))
      longest = metadata::kRenewalHeldFor;
  }
  const metadata::LocalRows rows = group_.state().tables().local();
  InodeId above = directory;
  for (uint64_t left = rows.levels_max() + 1; above && left > 0; --left) {
    const auto found = contended_.find(above);
    if (found != contended_.end() && (above == directory || found->second.whole))
      longest = std::max(longest, found->second.until - env_.now());
    above = rows.usage().summary(above).traits.parent;
  }
  return longest;
}

}  // namespace dogfs::nodes
