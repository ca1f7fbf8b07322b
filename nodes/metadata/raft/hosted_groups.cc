#include "nodes/metadata/raft/hosted_groups.h"

#include <algorithm>

#include "core/env/nursery.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kUpkeepEvery = std::chrono::milliseconds(100);
// A parent's leader that sees no commit of the new group for this long may not be a member of it,
// and hands its leadership over.
constexpr Duration kNewGroupPatience = std::chrono::seconds(5);
// The write-ahead log may have this many segments beyond twice the entries that no snapshot covers.
constexpr uint64_t kSpareSegments = 4;

// The next voter after this server, in round-robin order, that is in contact with the leader.
std::optional<raft::Member> next_responsive_voter(const raft::Core& core) {
  std::vector<raft::Member> voters = core.configuration().voters;
  std::ranges::rotate(voters, std::ranges::upper_bound(voters, core.self()));
  for (const raft::Member& voter : voters)
    if (voter != core.self() && core.is_heard(voter)) return voter;
  return std::nullopt;
}

}  // namespace

HostedGroups::HostedGroups(Env& env, Options options, RaftHostParts root,
                           std::map<GroupId, raft::Recovered> recovered)
    : env_(env), options_(std::move(options)), parts_(std::move(root)), failed_(env) {
  recovered.try_emplace(kRootGroup);
  for (auto& [group, log] : recovered) add(group, std::move(log));
  root_ = find(kRootGroup);
}

RaftHost& HostedGroups::add(GroupId group, raft::Recovered recovered) {
  Hosted& hosted = groups_[group];
  if (group != kRootGroup) hosted.state = options_.make_state();
  RaftHostOptions options = options_.root;
  options.raft.group = group;
  options.raft.votes_while_blank = group != kRootGroup;
  RaftHostParts parts{
      .wal = parts_.wal,
      .snapshots = parts_.snapshots,
      .peers = parts_.peers,
      .state = hosted.state ? *hosted.state : parts_.state,
      .observer = parts_.observer,
      .split = [this, group](ReplicatedState::Split split, raft::SnapshotMeta birth) {
        return split_off(group, std::move(split), std::move(birth));
      }};
  parts.snapshots.group = group;
  hosted.host = std::make_unique<RaftHost>(env_, options, parts, std::move(recovered));
  if (added_) added_(*hosted.host, *hosted.state);
  return *hosted.host;
}

void HostedGroups::watch(Added added) {
  added_ = std::move(added);
  for (const auto& [group, hosted] : groups_)
    if (added_ && group != kRootGroup) added_(*hosted.host, *hosted.state);
}

std::vector<RaftHost*> HostedGroups::hosts() const {
  std::vector<RaftHost*> all;
  all.reserve(groups_.size());
  for (const auto& [group, hosted] : groups_) all.push_back(hosted.host.get());
  return all;
}

RaftHost* HostedGroups::find(GroupId group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : found->second.host.get();
}

// A group that is new here begins empty. Its state comes from the split or from its leader.
RaftHost* HostedGroups::find_or_start(GroupId group) {
  if (RaftHost* known = find(group)) return known;
  if (!options_.make_state || children_ == nullptr || groups_.size() >= kGroupsMax) return nullptr;
  RaftHost& host = add(group, {});
  host.start();
  children_->spawn(drive_host(host));
  return &host;
}

RaftHost* HostedGroups::host_for_envelope(const raft::Envelope& envelope) {
  const bool for_this_store = envelope.to == options_.root.raft.self;
  return for_this_store ? find_or_start(envelope.group) : find(envelope.group);
}

void HostedGroups::receive(std::vector<raft::Message> messages) {
  // Batch the replies only for several messages. A single reply leaves before entries are applied.
  std::optional<RaftPeers::Bundle> bundle;
  if (groups_.size() > 1 && messages.size() > 1) bundle.emplace(parts_.peers);
  for (auto& message : messages)
    if (RaftHost* host = host_for_envelope(message.envelope)) host->receive(std::move(message));
}

Task<Result<uint64_t>> HostedGroups::receive_snapshot_piece(RaftPeers::Piece piece) {
  RaftHost* host = host_for_envelope(piece.offer.envelope);
  if (host == nullptr)
    co_return fail(Code::kPrecondition, "this server cannot host group {} as member {}",
                   piece.offer.envelope.group, piece.offer.envelope.to);
  co_return co_await host->receive_snapshot_piece(std::move(piece));
}

Result<void> HostedGroups::split_off(GroupId parent, ReplicatedState::Split split,
                                     raft::SnapshotMeta birth) {
  births_[parent] = {.index = birth.last.index, .awaited_since = env_.now()};
  if (!birth.configuration.contains(options_.root.raft.self)) return {};
  RaftHost* host = find_or_start(split.group);
  if (host == nullptr)
    return fail(Code::kUnsupported, "group {} splits off, but this server hosts at most {} groups",
                split.group, options_.make_state ? kGroupsMax : 1);
  host->inherit(std::move(split.state), std::move(birth));
  return {};
}

Task<Result<void>> HostedGroups::run() {
  for (RaftHost* host : hosts()) CO_TRY_VOID(co_await host->load());
  co_await nursery(env_, [this](Nursery& children) { return drive(children); });
  co_return fail(failure_.value_or(Error{Code::kClosed, "the Raft groups were stopped"}));
}

Task<> HostedGroups::drive(Nursery& children) {
  struct DrivenHost {
    Nursery*& children;
    ~DrivenHost() { children = nullptr; }
  };
  children_ = &children;
  const DrivenHost driven{children_};
  for (RaftHost* host : hosts()) {
    host->start();
    children.spawn(drive_host(*host));
  }
  children.spawn(tick_loop());
  if (options_.make_state) children.spawn(upkeep_loop());
  co_await failed_.wait();
}

Task<> HostedGroups::drive_host(RaftHost& host) {
  const auto ended = co_await host.run();
  if (!ended && !failure_) failure_ = ended.error();
  failed_.set();
}

// The heartbeats of all groups that this server leads reach each peer in one frame.
Task<> HostedGroups::tick_loop() {
  for (;;) {
    co_await env_.sleep_until(root_->next_tick());
    const Instant now = env_.now();
    parts_.peers.measure(root_->core().configuration());
    const RaftPeers::Bundle bundle(parts_.peers);
    for (const auto& [group, hosted] : groups_) hosted.host->tick(now);
  }
}

Task<> HostedGroups::upkeep_loop() {
  for (;;) {
    co_await env_.sleep(kUpkeepEvery);
    for (RaftHost* host : hosts()) confirm_split(*host);
    free_oldest_segment();
  }
}

// Confirms a split once the new group has committed an entry of its own, which proves that a
// majority holds its state durably.
void HostedGroups::confirm_split(RaftHost& parent) {
  const auto unconfirmed = parent.state().unconfirmed_split();
  if (!unconfirmed) return;
  LatestSplit& birth = births_.at(parent.core().options().group);
  const RaftHost* child = find(*unconfirmed);
  if (!parent.leading() || (child != nullptr && child->inheriting())) {
    birth.awaited_since = env_.now();
  } else if (child != nullptr && child->core().commit() > birth.index) {
    parent.propose(parent.state().confirmation(), [](const Result<Committed>&) {});
  } else if (env_.now() - birth.awaited_since >
             parent.stretched(kNewGroupPatience, round_trips::kElection)) {
    birth.awaited_since = env_.now();
    if (const auto successor = next_responsive_voter(parent.core()))
      parent.transfer_leadership(*successor);
  }
}

// An idle group would keep its last segment, and with it all later segments, for ever. So it
// rewrites its entries. A rewrite costs fewer bytes than were logged since the previous rewrite.
void HostedGroups::free_oldest_segment() {
  if (groups_.size() == 1 || parts_.wal.segments() <= kSpareSegments) return;
  uint64_t needed = 0;
  for (const auto& [group, hosted] : groups_) needed += hosted.host->log_bytes_needed();
  if ((parts_.wal.segments() - kSpareSegments) * options_.segment_bytes <= 2 * needed) return;
  for (const GroupId holder : parts_.wal.holders_of_oldest()) find(holder)->rewrite_log();
}

}  // namespace dogfs::nodes
