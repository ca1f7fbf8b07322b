// Leaders: Raft paper sections 5.3 (replication) and 5.4.2 (commitment), thesis 3.10 (transfer),
// 6.2 (a leader that its quorum does not hear steps down) and 10.2.1 (disk beside network).

#include <algorithm>
#include <tuple>

#include "core/base/check.h"
#include "core/raft/core.h"
#include "core/raft/quorum.h"

namespace dogfs::raft {
namespace {

// So long may a leader lead whose disk does not move, in election timeouts: others commit without
// it, but who lags needs the log and the snapshots on that disk. A disk that is only slow should
// not move leadership about.
constexpr uint64_t kHungDiskTimeouts = 6;
// A probe may be refused, or be sent again, so it is small.
constexpr size_t kProbeAppendBytesMax = 4 * limits::kKiB;

}  // namespace

void Core::become_leader() {
  Leader leader;
  leader.uncommitted_bytes = log_.bytes_between(log_.commit(), log_.last().index);
  leader.term_start = log_.last().index.next();
  leader.since = now_;
  role_ = std::move(leader);
  election_timer_start_ = now_;
  follow_configuration();
  append_own(EntryKind::kNoop, Buffer());
  send_appends();
}

void Core::resign(ResignDecision::Reason reason) {
  record(ResignDecision{reason});
  become_follower(term(), Member());
}

// Resigns, and tells a follower to campaign. Otherwise the followers would wait for their timeout.
void Core::hand_over(ResignDecision::Reason reason) {
  const auto& followers = leading().followers;
  const auto heir = std::ranges::max_element(followers, {}, [&](const auto& follower) {
    const auto& [member, progress] = follower;
    return std::tuple(configuration().is_voter(member), progress.match(), progress.heard_at);
  });
  if (heir != followers.end()) send(heir->first, TimeoutNow{});
  resign(reason);
}

void Core::tick_leader() {
  if (now_ - election_timer_start_ >= options_.election_ticks) {
    election_timer_start_ = now_;
    if (!quorum_is_active()) return resign(ResignDecision::Reason::kNoQuorum);
    if (own_disk_hangs()) return hand_over(ResignDecision::Reason::kDiskHangs);
    for (auto& [member, progress] : leading().followers) progress.active = false;
  }
  Leader& leader = leading();
  if (leader.transferee && ++leader.transfer_ticks >= patience_with(leader.transferee)) {
    leader.transferee = Member();
  }
  leader.reads.quickest.clear();
  end_deferral();
  begin_lease_round();
  for (auto& [member, progress] : leader.followers) {
    progress.delay.decay(now_, options_.memory_ticks);
    if (now_ % std::max<uint64_t>(1, round_trip_to(member, progress)) == 0) progress.allow_probe();
    if (is_heartbeat_due(member)) send_heartbeat(member, progress);
  }
  advance_membership();
}

bool Core::quorum_is_active() {
  return is_quorum(configuration(), [&](const Member& voter) {
    if (same_member(voter, options_.self)) return true;  // a slow disk still commits
    const Progress* progress = progress_of(voter);
    return progress && (progress->active || !is_silent(voter));
  });
}

bool Core::own_disk_moves() const {
  return outstanding_.empty() || now_ - outstanding_.front().at < options_.election_ticks;
}

bool Core::own_disk_hangs() const {
  return !own_disk_moves() &&
         now_ - outstanding_.front().at >= kHungDiskTimeouts * options_.election_ticks;
}

const Progress* Core::progress_of(const Member& member) const {
  for (const auto& [known, progress] : leading().followers) {
    if (same_member(known, member)) return &progress;
  }
  return nullptr;
}

Progress* Core::progress_of(const Member& member) {
  return const_cast<Progress*>(std::as_const(*this).progress_of(member));
}

// --- Space ---

bool Core::is_short_of_space(const Member& member) const {
  if (same_member(member, options_.self)) return short_of_space_;
  const Progress* progress = role() == Role::kLeader ? progress_of(member) : nullptr;
  return progress && progress->short_of_space;
}

bool Core::has_room() const {
  const auto& voters = configuration();
  // A silent follower may have had space again for a long time.
  const auto is_short = [&](const Member& voter) {
    return is_short_of_space(voter) && (same_member(voter, options_.self) || !is_silent(voter));
  };
  if (std::ranges::none_of(voters.members(), is_short)) return true;
  return is_quorum(voters,
                   [&](const Member& voter) { return !is_short(voter) && !is_silent(voter); });
}

// --- Proposals ---

void Core::on(Propose& propose) {
  const LogIndex before = log_.last().index;
  for (Proposal& proposal : propose.proposals) {
    if (const auto reason = refusal_of(proposal)) {
      output_.refused.push_back({proposal.id, *reason, leader()});
      continue;
    }
    append_own(EntryKind::kNormal, std::move(proposal.payload));
    output_.accepted.push_back({proposal.id, log_.last()});
  }
  if (output_.accepted.empty()) return;
  if (propose.may_defer)
    defer_if_few(log_.bytes_between(before, log_.last().index));
  else
    end_deferral();
  send_appends();
}

std::optional<Refusal> Core::refusal_of(const Proposal& proposal) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (!leader) return Refusal::kNotLeader;
  if (leader->transferee) return Refusal::kTransferring;
  if (proposal.payload.size() > limits::kProposalBytesMax) return Refusal::kTooLarge;
  const size_t bytes = leader->uncommitted_bytes + proposal.payload.size() + kEntryOverheadBytes;
  if (bytes > options_.uncommitted_bytes) return Refusal::kBusy;
  return std::nullopt;
}

void Core::append_own(EntryKind kind, Buffer payload) {
  Entry entry{log_.last().index.next(), term(), kind, std::move(payload)};
  leading().uncommitted_bytes += entry_bytes(entry);
  log_.append(std::move(entry));
}

// --- Replication ---

void Core::send_appends() {
  for (auto& [member, progress] : leading().followers) send_appends_to(member, progress);
}

void Core::send_appends_to(const Member& to, Progress& progress) {
  if (is_deferred(to, progress)) return;
  while (progress.may_append() && progress.next() <= log_.last().index) {
    const LogIndex previous = progress.next().prev();
    const auto previous_term = log_.term_at(previous);
    if (!previous_term) return want_snapshot(to, progress);
    size_t bytes = std::min(options_.append_bytes, link_to(to).append_bytes);
    if (progress.state() == Progress::State::kProbe) {
      bytes = std::min(bytes, kProbeAppendBytesMax);
      if (entry_bytes(*log_.at(progress.next())) > kProbeAppendBytesMax) {
        progress.sent(previous, 0);
        return send_heartbeat(to, progress);
      }
    }
    AppendRequest request{.previous = {previous, *previous_term},
                          .entries = log_.slice(progress.next(), {options_.append_entries, bytes}),
                          .commit = announced_commit(),
                          .read_round = leading().reads.last_round};
    const LogIndex last = request.entries.back().index;
    progress.sent(last, log_.bytes_between(previous, last));
    send(to, std::move(request));
  }
}

// Names the position after everything sent, so that a lost append is found by its refusal; or
// position zero, which everybody holds, if that position is forgotten: then only a snapshot helps,
// whether or not the appends under way arrive.
void Core::send_heartbeat(const Member& to, Progress& progress) {
  AppendRequest request{.commit = announced_commit(),
                        .read_round = leading().reads.last_round,
                        .sent_at = now_,
                        .round_trip = round_trip_to(to, progress)};
  const LogIndex previous = progress.next().prev();
  const auto previous_term = log_.term_at(previous);
  if (!previous_term) want_snapshot(to, progress);
  if (progress.state() != Progress::State::kSnapshot && previous_term) {
    request.previous = {previous, *previous_term};
  }
  send(to, std::move(request));
}

void Core::want_snapshot(const Member& to, Progress& progress) {
  // Not to a follower that is silent, nor twice at a time.
  if (!progress.active || !progress.snapshot_answered) return;
  progress.start_snapshot(log_.snapshot().last.index);
  progress.snapshot_answered = false;
  output_.snapshots_to_send.push_back(
      {{options_.group, options_.self, to, term()}, log_.snapshot()});
}

void Core::on(SnapshotSent sent) {
  if (role() != Role::kLeader) return;
  Progress* progress = progress_of(sent.to);
  if (!progress) return;
  progress->snapshot_answered = true;
  progress->end_snapshot(sent.ok);
}

void Core::receive(const Envelope& envelope, const AppendReply& reply) {
  if (role() != Role::kLeader) return;
  Leader& leader = leading();
  Progress* progress = progress_of(envelope.from);
  const bool possible =
      progress && reply.match <= log_.last().index && reply.read_round <= leader.reads.last_round;
  if (!possible) return ignore();

  // Copies that are answered in two ticks of one stall show a lost packet, not a paused follower.
  // The next stall may hold up the copies, too, so the timeout must outlast a retransmission.
  if (reply.overtakes && is_stalled(envelope.from) &&
      progress->heard_at > progress->heard_directly_at && progress->heard_at < now_)
    progress->delay.stalled(options_.election_ticks / 2, now_);
  progress->active = true;
  progress->heard_at = now_;
  if (!reply.overtakes) progress->heard_directly_at = now_;
  progress->delay.answered(reply.sent_at, now_);
  progress->short_of_space = reply.short_of_space;
  if (reply.snapshot_above) {  // if the snapshot is too old, the host writes a newer one
    if (log_.snapshot().last.index > reply.snapshot_above) want_snapshot(envelope.from, *progress);
    return;
  }
  progress->read_round = std::max(progress->read_round, reply.read_round);
  progress->acknowledged(reply.match);
  progress->advance_round(log_.last().index, now_, patience_with(envelope.from));
  if (reply.rejection) {
    const LogIndex meet = log_.last_at_most(reply.rejection->hint).index;
    progress->rejected(reply.rejection->previous, meet);
  } else if (!reply.overtakes) {
    progress->accepted(log_.first_index());
  }
  advance_commit();
  finish_read_round();
  renew_lease();
  send_appends_to(envelope.from, *progress);
  advance_transfer();
  advance_membership();
}

// The own disk counts like any other.
uint64_t Core::match_of(const Member& voter) const {
  if (same_member(voter, options_.self)) return log_.durable().value;
  const Progress* progress = progress_of(voter);
  return progress ? progress->match().value : 0;
}

// Section 5.4.2 and figure 8: only entries of the own term are committed by counting; those before
// them are committed along with them.
void Core::advance_commit() {
  using enum CommitDecision::Reason;
  const uint64_t reached =
      quorum_value(configuration(), [this](const Member& voter) { return match_of(voter); });
  const LogIndex before = log_.commit();
  const LogIndex index = std::min(LogIndex(reached), log_.last().index);
  if (index <= before) return;
  if (log_.term_at(index) != term()) return record_count(kWithheld, index);
  record_count(kMajority, index);
  log_.commit_to(index);
  leading().uncommitted_bytes -= log_.bytes_between(before, index);
  note_quickest();
  begin_read_round();
}

// --- Transfer of leadership ---

void Core::on(TransferLeadership transfer) {
  if (role() != Role::kLeader || transfer.to == options_.self) return;
  Leader& leader = leading();
  const bool stays = std::ranges::binary_search(configuration().voters, transfer.to);
  if (!stays || !progress_of(transfer.to)) return;
  leader.lease.revoked = true;
  leader.transferee = transfer.to;
  leader.transfer_ticks = 0;
  end_deferral();
  advance_transfer();
}

void Core::advance_transfer() {
  const Leader& leader = leading();
  if (!leader.transferee || progress_of(leader.transferee)->match() != log_.last().index) return;
  send(leader.transferee, TimeoutNow{});
}

}  // namespace dogfs::raft
