#include "sim/check/raft/shadow_replica.h"

#include <utility>

#include "core/namespace/store/tables.h"

namespace dogfs::sim {

ShadowReplica::ShadowReplica(const RaftSafety& raft, Decode decode, Violations& violations,
                             metadata::StateMachine state)
    : raft_(raft), decode_(std::move(decode)), violations_(violations), state_(std::move(state)) {}

bool ShadowReplica::next_is_applied() const {
  const auto& ledger = raft_.ledger();
  const auto& digests = raft_.digests();
  const size_t i = next();
  return i < ledger.size() && ledger[i] && i < digests.size() && digests[i] != 0;
}

void ShadowReplica::follow() {
  while (!stopped_ && next_is_applied()) step();
}

void ShadowReplica::finish() {
  while (!stopped_ && next() < raft_.ledger().size()) step();
  stopped_ = stopped_ || !has_digest_of_replicas();
}

bool ShadowReplica::step() {
  stopped_ = stopped_ || !take_next();
  return !stopped_;
}

// The replicas of a new group tell the digest of its first state only after the split.
bool ShadowReplica::take_next() {
  if (!has_digest_of_replicas()) return false;
  const size_t i = next();
  if (i >= raft_.ledger().size() || !raft_.ledger()[i]) {
    violations_.add(Oracle::kCommittedLedger, "nobody committed index {}, but a later one", i + 1);
    return false;
  }
  return apply(*raft_.ledger()[i]) && has_digest_of_replicas();
}

bool ShadowReplica::has_digest_of_replicas() {
  const auto& digests = raft_.digests();
  const size_t index = state_.applied().value;
  const uint64_t theirs = index == 0 || index > digests.size() ? 0 : digests[index - 1];
  if (theirs == 0 || theirs == state_.digest()) return true;
  violations_.add(Oracle::kStateDigest,
                  "at index {} the replicas have digest {:016x}, the log gives {:016x}", index,
                  theirs, state_.digest());
  return false;
}

bool ShadowReplica::apply(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal) {
    state_.skip(entry.index);
    return true;
  }
  auto command = decode_(entry);
  if (!command) {
    violations_.add(Oracle::kCommittedLedger, "entry {} is no command: {}", entry.position(),
                    command.error());
    return false;
  }
  auto response = state_.apply(entry.index, *command);
  commands_.push_back({entry.index, std::move(*command), std::move(response)});
  commands_.back().cluster_version = state_.tables().settings().settings.cluster_version;
  return true;
}

}  // namespace dogfs::sim
