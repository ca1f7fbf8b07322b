#include "sim/check/groups/outcome_watch.h"

#include <string>
#include <utility>
#include <variant>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim {
namespace {

std::string transaction_name(const metadata::TransactionId& id) {
  return fmt::format("transaction {} of group {} in term {}", id.number, id.coordinator, id.term);
}

const metadata::LockRow* lock_since(const metadata::Tables& tables,
                                    const metadata::TransactionId& transaction, LogIndex since) {
  const auto lock = tables.local().groups().locks().find(transaction);
  return lock != tables.local().groups().locks().end() && lock->second.since == since
             ? &lock->second
             : nullptr;
}

// Whether a write to this row needs a lock on its own key. Some rows share their owner's lock.
bool is_locked_by_own_key(const std::string& key) {
  const metadata::Tag tag = metadata::key::tag_of(key);
  return tag == metadata::Tag::kDirectory || tag == metadata::Tag::kDentry ||
         tag == metadata::Tag::kFile;
}

bool brings_outcome(const metadata::Command& command, const metadata::TransactionId& transaction,
                    LogIndex since) {
  const auto* operation = std::get_if<metadata::StepGroup>(&command.operation);
  if (operation == nullptr) return false;
  const auto step = metadata::unpack<metadata::GroupStep>(operation->step);
  const auto* unlock = step ? std::get_if<metadata::UnlockRows>(&*step) : nullptr;
  return unlock != nullptr && unlock->transaction == transaction && unlock->outcome &&
         unlock->outcome->since == since;
}

// If the coordinator is lost now, the participant must keep serving reads, and writes too unless
// the meaning of operations changes. Only the change's own lock is checked: a transaction from
// before the upgrade to kAgingVersion may still hold the row of the settings.
Result<> check_pending_settings(const metadata::Tables& participant,
                                const metadata::TransactionId& transaction,
                                const metadata::Operation& change) {
  if (metadata::read_in_single_group(participant, [] {}))
    return fail(Code::kUnavailable, "every read");
  const bool only_tunes = std::holds_alternative<metadata::SetInlineBytes>(change) ||
                          std::holds_alternative<metadata::SetTrash>(change) ||
                          std::holds_alternative<metadata::SetStandIns>(change) ||
                          std::holds_alternative<metadata::SetStrategy>(change);
  if (!only_tunes || participant.settings().settings.cluster_version < metadata::kAgingVersion)
    return {};
  for (const auto& [holder, lock] : participant.local().groups().locks())
    if (holder == transaction && lock.claim.exclusive.around(metadata::key::settings()) != nullptr)
      return fail(Code::kUnavailable, "every write");
  return {};
}

}  // namespace

OutcomeWatch::OutcomeWatch(TablesOf tables_of, Violations& violations)
    : tables_of_(std::move(tables_of)), violations_(violations) {}

void OutcomeWatch::follow(GroupId group, const metadata::Command& command) {
  check_releases(group, command);
  const metadata::Tables& tables = tables_of_(group);
  for (const metadata::TransactionId& transaction : tables.local().groups().decisions()) {
    if (!decided_.insert(transaction).second) continue;
    const metadata::DecisionRow decision = *tables.local().decision(transaction);
    for (const metadata::CommittedWrites& outcome : decision.outcomes) {
      decided(transaction, outcome);
      if (const auto serves =
              check_pending_settings(tables_of_(outcome.group), transaction, command.operation);
          !serves)
        violations_.add(
            Oracle::kLiveness, "if group {} were lost amid {}, group {} would refuse {}", group,
            metadata::operation_name(command.operation), outcome.group, serves.error().message);
    }
  }
}

void OutcomeWatch::decided(const metadata::TransactionId& transaction,
                           const metadata::CommittedWrites& outcome) {
  const metadata::LockRow* lock = lock_since(tables_of_(outcome.group), transaction, outcome.since);
  if (lock == nullptr)
    return violations_.add(Oracle::kInvariants,
                           "{} is decided, but group {} has dropped its lock of index {}",
                           transaction_name(transaction), outcome.group, outcome.since);
  owed_[outcome.group][transaction] = outcome.since;
  for (const metadata::RowWrite& write : outcome.writes)
    if (is_locked_by_own_key(write.key) && lock->claim.exclusive.around(write.key) == nullptr)
      return violations_.add(Oracle::kInvariants,
                             "{} writes the row {:?} in group {}, and has not locked it",
                             transaction_name(transaction), write.key, outcome.group);
}

void OutcomeWatch::check_releases(GroupId group, const metadata::Command& command) {
  std::erase_if(owed_[group], [&](const auto& owed) {
    const auto& [transaction, since] = owed;
    if (lock_since(tables_of_(group), transaction, since) != nullptr) return false;
    if (!brings_outcome(command, transaction, since))
      violations_.add(Oracle::kInvariants,
                      "group {} drops its lock of index {} without the committed outcome of {}",
                      group, since, transaction_name(transaction));
    return true;
  });
}

}  // namespace dogfs::sim
