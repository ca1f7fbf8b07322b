#include "sim/check/posix/lease_model.h"

#include <set>
#include <utility>
#include <variant>

#include "sim/check/posix/close_to_open.h"

namespace dogfs::sim::posix {
namespace {

// The sender's token, and the directories whose leases cover the change.
std::pair<uint64_t, std::set<InodeId>> directories_changed_by(
    const metadata::Operation& operation) {
  if (const auto* create = std::get_if<metadata::CreateEntry>(&operation))
    return {create->lease_token, {create->directory}};
  if (const auto* link = std::get_if<metadata::LinkEntry>(&operation))
    return {link->lease_token, {link->directory, link->linked.file.home}};
  if (const auto* remove = std::get_if<metadata::RemoveEntry>(&operation))
    return {remove->lease_token, {remove->directory}};
  if (const auto* move = std::get_if<metadata::MoveEntry>(&operation))
    return {move->lease_token, {move->from_directory, move->to_directory}};
  const auto* write = std::get_if<metadata::WriteInode>(&operation);
  if (write == nullptr || !write->bytes || write->bytes->ranges.empty() || write->bytes->copied ||
      write->bytes->merges != 0)
    return {};
  return {write->lease_token, {write->inode.file.home}};
}

}  // namespace

void LeaseModel::note_use(uint64_t token, InodeId directory, Duration age, Instant now) {
  const Instant from = now - (age - age / 50);  // the holder's clock may be fast
  std::vector<Reliance>& uses = uses_[directory][token];
  if (uses.empty() || uses.back().until < from) uses.push_back({from, now});
  uses.back().until = now;
}

bool LeaseModel::check_change(const CommittedCommand& committed, uint64_t sender, InodeId directory,
                              Violations& violations) const {
  const auto holders = uses_.find(directory);
  if (holders == uses_.end()) return false;
  bool was_leased = false;
  for (const auto& [token, uses] : holders->second) {
    for (const Reliance& use : uses) {
      if (token == sender || use.from >= *committed.when) break;
      was_leased = true;
      if (use.until <= *committed.when) continue;
      violations.add(
          Oracle::kPosixModel,
          "{} changed directory {} at {}, and another mount relied on its lease from {} until {}",
          metadata::operation_name(committed.command.operation), directory,
          in_seconds(*committed.when), in_seconds(use.from), in_seconds(use.until));
    }
  }
  return was_leased;
}

uint64_t LeaseModel::find_violations(const std::vector<CommittedCommand>& commands,
                                     Violations& violations) const {
  if (const auto ended = uses_.find(InodeId()); ended != uses_.end())
    for (const auto& [token, uses] : ended->second)
      violations.add(Oracle::kPosixModel,
                     "at {} a mount relied on leases that the leader had ended",
                     in_seconds(uses.front().until));
  uint64_t judged = 0;
  std::set<std::pair<ClientId, RequestId>> applied;
  for (const CommittedCommand& committed : commands) {
    const auto* done = answer_as<metadata::InodeChanged>(committed);
    if (done == nullptr || done->obstacle != metadata::Obstacle::kNone || !committed.when ||
        done->status.links == 0 || done->replaced == done->status.file.file ||
        !applied.emplace(committed.command.client, committed.command.request).second)
      continue;
    const auto [sender, directories] = directories_changed_by(committed.command.operation);
    for (const InodeId directory : directories)
      judged += check_change(committed, sender, directory, violations) ? 1 : 0;
  }
  return judged;
}

}  // namespace dogfs::sim::posix
