#include "sim/run/faults/targeted_faults.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/namespace/partition/read_set.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/namespace_codec.h"
#include "core/raft/core.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/raft_watch.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

// Whether the command commits a cross-group transaction. Redirects also set Command::transaction.
bool decides_transaction(const metadata::Command& command) {
  if (command.transaction.empty()) return false;
  const auto transaction = metadata::unpack<metadata::Transaction>(command.transaction);
  return transaction && !transaction->referral && !transaction->read_sets.empty();
}

bool is_decision_entry(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal) return false;
  const auto command = proto::decode_command(entry.payload.text());
  return command && decides_transaction(*command);
}

bool has_open_decision(const raft::Log& log) {
  for (LogIndex index = log.commit().next(); index <= log.last().index; index = index.next())
    if (const raft::Entry* entry = log.at(index); entry != nullptr && is_decision_entry(*entry))
      return true;
  return false;
}

}  // namespace

TargetedFaults::TargetedFaults(RaftWatch& watch, const Cluster& cluster, Random random,
                               Release release)
    : watch_(watch), cluster_(cluster), random_(random), release_(std::move(release)) {
  watch.on_election([this](const raft::Core& leader) { elected(leader); });
  watch.on_append([this](GroupId group, const raft::Entry& entry) { appended(group, entry); });
  watch.on_commit([this](GroupId group, const raft::Entry& entry) { committed(group, entry); });
}

// Detection of the protocol steps that faults wait for.

void TargetedFaults::elected(const raft::Core& leader) {
  const GroupId group = leader.options().group;
  if (group == kRootGroup) take(FaultStep::kElection, group);
  take(FaultStep::kGroupElection, group);
  if (awaits(FaultStep::kTakeover) && has_open_decision(leader.log()))
    take(FaultStep::kTakeover, group);
}

void TargetedFaults::reconfigured(GroupId group) {
  if (group == kRootGroup) return take(FaultStep::kReconfiguration, group);
  const raft::Configuration& now = watch_.groups().at(group).configuration;
  if (now.joint()) {
    moving_from_[group] = now.outgoing;
    take(FaultStep::kJoint, group);
  } else if (moving_from_.contains(group)) {
    take(FaultStep::kFinal, group);
    moving_from_.erase(group);
  }
}

void TargetedFaults::appended(GroupId group, const raft::Entry& entry) {
  if (awaits(FaultStep::kProposal) && is_decision_entry(entry)) take(FaultStep::kProposal, group);
}

void TargetedFaults::committed(GroupId group, const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::kNoop) take(FaultStep::kFirstCommit, group);
  if (entry.kind != raft::EntryKind::kNormal) return;
  constexpr FaultStep kCommands[] = {FaultStep::kLock, FaultStep::kDecision, FaultStep::kUnlock,
                                     FaultStep::kSplit, FaultStep::kConfirmation};
  if (std::ranges::none_of(kCommands, [this](FaultStep step) { return awaits(step); })) return;
  const auto command = proto::decode_command(entry.payload.text());
  if (!command) return;
  if (decides_transaction(*command)) take(FaultStep::kDecision, group);
  const auto* operation = std::get_if<metadata::StepGroup>(&command->operation);
  if (operation == nullptr) return;
  const auto step = metadata::unpack<metadata::GroupStep>(operation->step);
  if (!step) return;
  if (const auto* lock = std::get_if<metadata::LockRows>(&*step))
    take({FaultStep::kLock, group, lock->transaction.coordinator});
  if (const auto* unlock = std::get_if<metadata::UnlockRows>(&*step))
    take({FaultStep::kUnlock, group, unlock->transaction.coordinator});
  if (std::holds_alternative<metadata::SplitGroup>(*step)) take(FaultStep::kSplit, group);
  if (std::holds_alternative<metadata::ConfirmSplit>(*step)) take(FaultStep::kConfirmation, group);
}

// Triggering of the waiting faults.

bool TargetedFaults::awaits(FaultStep step) const {
  return std::ranges::any_of(armed_,
                             [step](const Fault* fault) { return fault->after.contains(step); });
}

void TargetedFaults::take(const Taken& taken) {
  const auto is_due = [&taken](const Fault* fault) { return fault->after.contains(taken.step); };
  for (const Fault* fault : armed_) {
    if (!is_due(fault)) continue;
    std::string victim =
        is_role_of_step(fault->victim) ? host_in_role(fault->victim, taken) : fault->victim;
    release_(*fault, taken.step, std::move(victim));
  }
  std::erase_if(armed_, is_due);
}

// Returns the host that a role like "step:leader" means at this step, or "" if there is none.
std::string TargetedFaults::host_in_role(std::string_view role, const Taken& taken) {
  if (role == "step:follower") return follower_of(taken.group);
  return leader_of(role == "step:coordinator" ? taken.coordinator : taken.group);
}

std::string TargetedFaults::leader_of(GroupId group) const {
  const auto found = watch_.groups().find(group);
  return found == watch_.groups().end() ? "" : found->second.leader.value_or("");
}

// While a group moves, chooses only a voter that stays in the group.
std::string TargetedFaults::follower_of(GroupId group) {
  const auto before = moving_from_.find(group);
  std::vector<std::string> followers;
  for (const raft::Member& voter : watch_.groups().at(group).configuration.voters) {
    const Host* host = cluster_.host_of(voter);
    const bool is_new =
        before != moving_from_.end() && std::ranges::count(before->second, voter) == 0;
    if (host != nullptr && !is_new && host->name() != leader_of(group))
      followers.push_back(host->name());
  }
  return followers.empty() ? "" : followers[random_.below(followers.size())];
}

}  // namespace dogfs::sim
