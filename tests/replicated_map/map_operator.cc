#include "tests/replicated_map/map_operator.h"

#include <algorithm>

#include "core/env/deadline.h"
#include "core/wal/snapshot_file.h"
#include "nodes/server/data_directory.h"

#include "tests/replicated_map/map_state.h"

namespace dogfs::nodes {
namespace {

Task<uint64_t> snapshot_bytes_of_groups(Env& env, RaftServer& raft) {
  uint64_t bytes = 0;
  for (const RaftHost* host : raft.groups().hosts()) {
    const wal::SnapshotPlace place{kSnapshotDirectory, raft.identity().cluster,
                                   raft.identity().store, host->core().options().group};
    const auto indexes = co_await wal::list_snapshots(env, place);
    if (place.group == kRootGroup || !indexes) continue;
    for (const LogIndex index : *indexes)
      if (const auto file = co_await wal::SnapshotFile::open(env, place, index))
        bytes += (*file)->size();
  }
  co_return bytes;
}

}  // namespace

void MapOperator::request_move_away(int server) {
  const std::scoped_lock lock(mutex_);
  leaver_ = NodeId(static_cast<uint32_t>(server));
  away_ = true;
}

void MapOperator::request_move_back() {
  const std::scoped_lock lock(mutex_);
  away_ = false;
}

size_t MapOperator::states_dropped() const {
  const std::scoped_lock lock(mutex_);
  return states_dropped_;
}

bool MapOperator::moves_groups() const {
  const std::scoped_lock lock(mutex_);
  return static_cast<bool>(leaver_);
}

void MapOperator::want_split(std::string key, uint32_t padding) {
  const std::scoped_lock lock(mutex_);
  const GroupId group(static_cast<uint32_t>(splits_.size() + 1));
  splits_.try_emplace(std::move(key), group, padding);
}

size_t MapOperator::groups_wanted() const {
  const std::scoped_lock lock(mutex_);
  return splits_.size() + 1;
}

MapOperator::Report MapOperator::report(int server) const {
  const std::scoped_lock lock(mutex_);
  const auto found = reports_.find(NodeId(static_cast<uint32_t>(server)));
  return found == reports_.end() ? Report() : found->second;
}

Task<> MapOperator::attend(Env& env, RaftServer& raft) {
  for (;;) {
    co_await env.sleep(100ms);
    if (!raft.host().started()) continue;
    const auto files = co_await env.disk().list(kWalDirectory);
    Report report{.log_segments = files ? files->size() : 0};
    if (moves_groups()) report.snapshot_bytes = co_await snapshot_bytes_of_groups(env, raft);
    if (files) note(raft, report);
    for (RaftHost* host : raft.groups().hosts()) {
      send_status_report(*host);
      if (!host->leading()) continue;
      split(*host);
      raft::Membership wanted = membership(host->core());
      if (wanted.voters != raft::membership_of(host->core().configuration()).voters)
        co_await within(env, 100ms, host->change_membership(std::move(wanted)));
    }
  }
}

void MapOperator::split(RaftHost& host) const {
  const auto& state = static_cast<const MapState&>(host.state());
  const std::scoped_lock lock(mutex_);
  for (const auto& [key, wanted] : splits_) {
    if (!state.owns(key) || key == state.first_key()) continue;
    host.propose(MapState::split_command(key, wanted.group, wanted.padding),
                 [](const Result<Committed>&) {});
  }
}

raft::Membership MapOperator::membership(const raft::Core& core) const {
  raft::Membership wanted{.voters = raft::membership_of(core.configuration()).voters};
  const std::scoped_lock lock(mutex_);
  for (raft::Member& voter : wanted.voters)
    if (const auto newest = stores_.find(voter.node); newest != stores_.end())
      voter.store = newest->second;
  if (!leaver_ || core.options().group == kRootGroup) return wanted;
  std::erase_if(wanted.voters, [this](const raft::Member& voter) { return voter.node == leaver_; });
  if (!away_) wanted.voters.push_back({leaver_, stores_.at(leaver_)});
  std::ranges::sort(wanted.voters);
  return wanted;
}

void MapOperator::send_status_report(RaftHost& host) {
  const raft::Core& core = host.core();
  const GroupId group = core.options().group;
  const std::scoped_lock lock(mutex_);
  if (!leaver_) return;
  if (host.leading() &&
      !core.log().configuration_at(core.commit()).contains({leaver_, stores_.at(leaver_)}))
    absent_at_[group] = core.commit();
  if (core.self().node != leaver_ || !absent_at_.contains(group) || host.has_dropped_state())
    return;
  host.hibernate(1s, absent_at_.at(group));
  if (host.has_dropped_state()) ++states_dropped_;
}

void MapOperator::note(RaftServer& raft, Report report) {
  report.frames_sent = raft.peers().frames_sent();
  for (const RaftHost* host : raft.groups().hosts())
    if (host->applied() && !host->hibernating() &&
        host->core().configuration().is_voter(host->core().self()))
      ++report.groups;
  const std::scoped_lock lock(mutex_);
  stores_[raft.identity().node] = raft.identity().store;
  reports_[raft.identity().node] = report;
}

}  // namespace dogfs::nodes
