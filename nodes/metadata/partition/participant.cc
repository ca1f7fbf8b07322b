#include "nodes/metadata/partition/participant.h"

#include "core/env/nursery.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/leader/exports.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookAtLocksEvery = 150ms;
constexpr Duration kAskCoordinatorLimit = waits::kOpinion;
constexpr Duration kStepPatience = waits::kDiskAnswer;

bool is_locked_whole(const metadata::Tables& tables, const metadata::TransactionId& transaction) {
  const auto lock = tables.local().groups().locks().find(transaction);
  return lock != tables.local().groups().locks().end() &&
         lock->second.claim.shared.intervals == std::vector{metadata::all_keys()};
}

}  // namespace

// Polls the locks. One seen twice has outlived a normal transaction, so its coordinator is asked.
Task<> Participant::run(Nursery& children) {
  for (std::set<metadata::TransactionId> seen;; co_await env_.sleep(kLookAtLocksEvery)) {
    co_await group_.leadership();
    std::set<metadata::TransactionId> now;
    for (const auto& [transaction, lock] : group_.state().tables().local().groups().locks()) {
      now.insert(transaction);
      if (seen.contains(transaction) && asking_.insert(transaction).second)
        children.spawn(ask_coordinator(transaction));
    }
    seen = std::move(now);
  }
}

Task<> Participant::ask_coordinator(metadata::TransactionId transaction) {
  proto::GroupRequest request;
  request.set_decision(metadata::pack(DecisionQuestion{transaction, group_.id()}));
  const auto answer =
      co_await directory_.ask(transaction.coordinator, std::move(request), kAskCoordinatorLimit);
  if (answer && metadata::unpack<bool>(answer->text()).value_or(false))
    (void)co_await take_step(metadata::UnlockRows{transaction});  // retried next round
  asking_.erase(transaction);
}

// Commands that wait for locks go before new transactions, or readers could keep them out for ever.
bool Participant::is_free(const metadata::TransactionId& transaction,
                          const metadata::LockSet& claim) const {
  const auto& locks = group_.state().tables().local().groups().locks();
  if (group_.has_waiters() && !locks.empty() && !locks.contains(transaction) &&
      std::ranges::none_of(locks, [&](const auto& lock) { return asking_.contains(lock.first); }))
    return false;
  return std::ranges::none_of(locks, [&](const auto& lock) {
    return lock.first != transaction && lock.second.claim.conflicts_with(claim);
  });
}

Result<void> Participant::check_not_stuck(const metadata::TransactionId& transaction,
                                          const metadata::LockSet& claim) const {
  const metadata::Tables& tables = group_.state().tables();
  for (const auto& [other, lock] : tables.local().groups().locks())
    if (other != transaction && directory_.is_missed(other.coordinator) &&
        lock.claim.conflicts_with(claim))
      return fail(directory_.locked_out(tables).as(Code::kPrecondition));
  return {};
}

Task<Result<std::optional<metadata::ReadSet>>> Participant::lock(LockRequest request) {
  CO_TRY(current, co_await group_.catch_up());
  const metadata::Tables* tables = nullptr;
  metadata::LockSet claim;
  metadata::LockSet locked;
  for (const Instant end = group_.end_of_patience();;) {
    tables = &current.tables();
    locked = claim = metadata::plan_claim(*tables, request.wants, request.reach);
    if (request.reach.whole) locked.shared.add({metadata::all_keys()});
    if (is_free(request.transaction, locked)) break;
    if (co_await group_.stepped().wait_until(end)) continue;
    CO_TRY_VOID(check_not_stuck(request.transaction, locked));
    co_return std::nullopt;
  }
  if (!claim.exclusive.empty() || !is_locked_whole(*tables, request.transaction)) {
    const metadata::LockRows step{request.transaction, tables->local().slots(), std::move(locked)};
    CO_TRY(reply, co_await current.propose(metadata::as_operation(step)));
    if (!std::holds_alternative<metadata::Done>(reply)) co_return std::nullopt;
  }
  tables = &current.tables();
  const auto lock = tables->local().groups().locks().find(request.transaction);
  if (lock == tables->local().groups().locks().end()) co_return std::nullopt;
  if (request.export_id != 0) CO_TRY_VOID(exports_.open(request.export_id));
  co_return metadata::gather_read_sets(*tables, current.state().applied(), lock->second.since,
                                       std::move(claim));
}

Task<Result<void>> Participant::take_step(metadata::GroupStep step) {
  CO_TRY(current, co_await group_.catch_up());
  const Duration patience = group_.host().stretched(kStepPatience, round_trips::kTransaction);
  for (const Instant end = env_.now() + patience; env_.now() < end;) {
    CO_TRY(reply, co_await current.propose(metadata::as_operation(step)));
    if (!std::holds_alternative<metadata::Unfinished>(reply)) co_return Result<void>();
    const MetadataGroup::Waiter waiter(group_);
    while (!current.tables().local().groups().locks().empty() && env_.now() < end)
      co_await group_.stepped().wait_until(end);
  }
  co_return fail(Code::kUnavailable, "transactions keep group {} busy; try again", group_.id());
}

}  // namespace dogfs::nodes
