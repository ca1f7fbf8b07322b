#include "nodes/metadata/state/cluster_clock.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/coding.h"
#include "core/namespace/api/cluster_version.h"
#include "core/placement/failure_domains.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/raft/small_file.h"
#include "nodes/transport/clock/clock_calls.h"

namespace dogfs::nodes {
namespace {

constexpr const char* kClockFile = "clock";
constexpr Duration kSaveClockEvery = kClockStepBelieved / 3;
constexpr Duration kLookAtClockEvery = 1s;
constexpr Duration kClockVoteEvery = 60s;
constexpr Duration kUnclearClockVoteEvery = 5s;
constexpr size_t kClockWitnessesMax = 6;
constexpr Duration kClockPeerTimeout = 100ms;
constexpr Duration kClockAnswerLimit = waits::kOpinion;
constexpr Duration kRootReplayWaitMin = 1s;
constexpr int kRootReplayRoundTrips = 20;  // the root group's election, and its first commit
constexpr Duration kLookAtRootReplayEvery = 10ms;
constexpr Duration kClockStep = 1s;
constexpr Duration kClockWarningFrom = 60s;
static_assert(kClockStep + kClockAnswerLimit / 2 < kClockTolerance, "right clocks agree");

Duration time_passed(const Env& env) { return env.now().time_since_epoch() + env.skipped_time(); }

// After a restart, another group may have a leader before the root group's log is applied. Until
// then the server knows neither the cluster's version nor whom to ask for the time.
bool knows_cluster(const MetadataGroup& root) { return bool{root.state().settings().cluster}; }

std::string clock_file_text(WallTime time) {
  const std::string bytes = encode_time(time);
  return Encoder().raw(bytes).u32(crc32c(as_bytes(bytes))).bytes();
}

}  // namespace

ClusterClock::ClusterClock(Env& env, MetadataGroup& root, RaftPeers& peers, rpc::Client& client)
    : env_(env), root_(root), peers_(peers), client_(client) {
  root_.gauges().clock = this;
}

bool ClusterClock::in_force() const {
  return root_.state().settings().cluster_version >= metadata::kAgingVersion;
}

Duration ClusterClock::own_offset() const {
  return Duration(env_.wall_now().nanoseconds) - time_passed(env_);
}

// The machine's own clock is more precise than a vote, as long as the two agree.
WallTime ClusterClock::time_at(Duration offset) const {
  const WallTime own = env_.wall_now();
  const Duration voted = time_passed(env_) + offset;
  const bool agree = std::chrono::abs(voted - Duration(own.nanoseconds)) <= kClockTolerance;
  return agree ? own : WallTime{voted.count()};
}

bool ClusterClock::is_checked() const {
  if (!knows_cluster(root_)) return false;
  if (!in_force()) return true;
  if (alone_among_ && *alone_among_ != root_.state().cluster_map().nodes().size()) return false;
  return offsets_ && std::chrono::abs(own_offset() - own_at_vote_) <= kClockStep;
}

Task<> ClusterClock::check() {
  const Instant end =
      env_.now() + root_.host().stretched(kRootReplayWaitMin, kRootReplayRoundTrips);
  while (!knows_cluster(root_) && env_.now() < end) co_await env_.sleep(kLookAtRootReplayEvery);
  if (is_checked()) co_return;
  wanted_.notify();
  co_await voted_.wait_for(2 * kClockAnswerLimit);
}

WallTime ClusterClock::stamp() const {
  if (!offsets_) return time_at(vote_.unconfirmed_stamp(own_offset()));
  return time_at(offsets_->stamp);
}

std::optional<WallTime> ClusterClock::trusted() const {
  if (!knows_cluster(root_)) return std::nullopt;
  if (!in_force()) return env_.wall_now();
  if (!is_checked() || !offsets_->trusted) return std::nullopt;
  return time_at(*offsets_->trusted);
}

Task<> ClusterClock::run() {
  co_await load_count();
  co_await nursery(env_, [this](Nursery& children) {
    children.spawn(keep_saving_count());
    return keep_voting();
  });
}

// Votes early when the local clock drifts, so that requests need not wait for a vote later.
Task<> ClusterClock::keep_voting() {
  for (Instant next_look;; co_await wanted_.wait_until(next_look)) {
    next_look = env_.now() + kLookAtClockEvery;
    const bool drifts = std::chrono::abs(own_offset() - own_at_vote_) > kClockStep / 2;
    if (in_force() && (drifts || !is_checked() || env_.now() >= next_vote_)) co_await vote();
    voted_.notify();
  }
}

// Chooses the servers whose clocks are read. Live servers on different machines come first, led by
// a metadata server, which is connected anyway. The others take turns.
ClusterClock::Poll ClusterClock::plan_poll() const {
  const placement::ClusterMap& map = root_.state().cluster_map();
  const placement::Node* self = map.find(root_.host().core().self().node);
  const std::string here = self == nullptr ? "" : placement::machine_of(self->address);
  std::vector<const placement::Node*> others;
  for (const auto& [id, node] : map.nodes())
    if (&node != self && node.state != placement::NodeState::kGone) others.push_back(&node);
  Poll poll{.voters = ClockVote::Voters::kMachines};
  if (others.empty() || self == nullptr) return poll;
  const auto is_here = [&](auto* node) { return placement::machine_of(node->address) == here; };
  const bool one_machine = std::ranges::all_of(others, is_here);
  if (one_machine) poll.voters = ClockVote::Voters::kProcesses;
  if (!one_machine) std::erase_if(others, is_here);
  std::ranges::rotate(others, others.begin() + static_cast<ptrdiff_t>(votes_ % others.size()));
  const auto peer =
      std::ranges::find(others, placement::NodeKind::kMetadata, &placement::Node::kind);
  if (peer != others.end()) std::iter_swap(others.begin(), peer);
  std::map<std::string, size_t> asked;
  std::multimap<std::pair<bool, size_t>, ClockPeer> ranked;
  for (const placement::Node* node : others) {
    const std::string voter = one_machine ? node->address : placement::machine_of(node->address);
    if (const auto address = Address::parse(node->address))
      ranked.emplace(std::pair(node->state == placement::NodeState::kDead, asked[voter]++),
                     ClockPeer{voter, *address});
  }
  for (const auto& [rank, witness] : ranked)
    if (poll.witnesses.size() < kClockWitnessesMax) poll.witnesses.push_back(witness);
  return poll;
}

std::vector<Duration> ClusterClock::readings(const Poll& poll) const {
  std::vector<Duration> all{own_offset()};
  for (const auto& [voter, offset] : poll.answers) all.push_back(offset);
  return all;
}

// Whether a machine that has not answered could overturn the result. New dates follow the later
// clock meanwhile, and stay wrong if that clock is.
bool ClusterClock::is_undecided(const Poll& poll) const {
  const auto is_silent = [&](const ClockPeer& peer) { return !poll.answers.contains(peer.voter); };
  return !ClockVote::is_clear(readings(poll)) && std::ranges::any_of(poll.witnesses, is_silent);
}

Task<> ClusterClock::vote() {
  const size_t servers = root_.state().cluster_map().nodes().size();
  const Duration own_before = own_offset();
  Poll poll = plan_poll();
  ++votes_;
  if (!poll.witnesses.empty())
    co_await nursery(env_, [&](Nursery& calls) { return poll_enough_peers(calls, poll); });
  const std::optional<Duration> counted = vote_.counted();
  offsets_ = vote_.decide(readings(poll), poll.voters, env_.now());
  own_at_vote_ = own_before;
  alone_among_ = poll.answers.empty() ? std::optional(servers) : std::nullopt;
  if (vote_.counted() &&
      (!counted || std::chrono::abs(*vote_.counted() - *counted) > kSaveClockEvery))
    count_changed_.set();
  const Duration ahead = own_before - offsets_->stamp;
  const Duration doubt = offsets_->stamp - offsets_->trusted.value_or(offsets_->stamp);
  const Duration error = std::max(std::chrono::abs(ahead), doubt);
  next_vote_ = env_.now() +
               (alone_among_ || error > kClockTolerance ? kUnclearClockVoteEvery : kClockVoteEvery);
  if (is_undecided(poll)) next_vote_ = env_.now();
  if (error > kClockWarningFrom && !alone_among_)
    complaint_.say("this machine's clock {}; see: dogfs admin clock",
                   doubt > kClockWarningFrom
                       ? "is not confirmed, so files and snapshots expire late"
                       : "differs from the others, and is not used");
}

// Asks just one peer if it confirms both the wall clock and the time counted since the last vote.
Task<> ClusterClock::poll_enough_peers(Nursery& calls, Poll& poll) {
  poll.open = poll.witnesses.size();
  calls.spawn(ask(poll.witnesses.front(), poll));
  if (poll.open == poll.witnesses.size()) co_await answered_.wait_for(kClockPeerTimeout);
  const std::optional<Duration> counted = vote_.counted();
  if (ClockVote::is_clear(readings(poll)) &&
      ClockVote::is_clear({own_offset(), counted.value_or(own_offset())}))
    co_return;
  for (size_t i = 1; i < poll.witnesses.size(); ++i) calls.spawn(ask(poll.witnesses[i], poll));
  const Instant patience = env_.now() + kClockPeerTimeout;
  while (poll.open > 0 && env_.now() < patience) co_await answered_.wait_until(patience);
  while (poll.open > 0 && !ClockVote::is_clear(readings(poll))) co_await answered_.wait();
}

Task<> ClusterClock::ask(ClockPeer witness, Poll& poll) {
  const Instant sent = env_.now();
  const auto reply =
      co_await client_.call(witness.address, rpc::Method::kReadClock, Buffer(), kClockAnswerLimit);
  const Duration took = env_.now() - sent;
  if (reply && took <= kClockAnswerLimit)
    if (const auto time = decode_time(reply->message.text()))
      poll.answers.emplace(std::move(witness.voter),
                           Duration(time->nanoseconds) - (time_passed(env_) - (took - took / 2)));
  --poll.open;
  answered_.notify();
}

// Loads the saved cluster time. If the file is missing or damaged, the next vote sets it anew.
Task<> ClusterClock::load_count() {
  const auto text = co_await read_small_file(env_, kClockFile);
  if (!text) co_return;
  const auto time = decode_time(text->substr(0, sizeof(WallTime)));
  if (time && clock_file_text(*time) == *text)
    vote_.count_from(Duration(time->nanoseconds) - time_passed(env_));
}

Task<> ClusterClock::keep_saving_count() {
  for (;;) {
    co_await count_changed_.wait_for(kSaveClockEvery);
    count_changed_.reset();
    if (!vote_.counted()) continue;
    const WallTime time{(time_passed(env_) + *vote_.counted()).count()};
    const auto saved = co_await replace_small_file(env_, kClockFile, clock_file_text(time));
    if (!saved) env_.log().info("the cluster's time is saved later: {}", saved.error());
  }
}

void ClusterClock::register_with(rpc::Server& server) {
  serve_clock(env_, server);
  server.handle(rpc::Method::kClusterTime,
                [this](const rpc::Call&) { return answer_time_request(); });
  server.handle(rpc::Method::kAcceptTime, [this](const rpc::Call&) { return accept_time(); });
}

Task<Result<rpc::Reply>> ClusterClock::answer_time_request() {
  if (!root_.leading()) co_return redirection(root_.host().core(), peers_);
  if (!root_.is_current()) CO_TRY_VOID(co_await root_.host().read_barrier());
  if (!in_force())
    co_return fail(Code::kUnsupported,
                   "clocks are compared from cluster version {} on; run: dogfs admin upgrade",
                   metadata::kAgingVersion);
  co_await check();
  const std::optional<WallTime> confirmed = trusted();
  if (!confirmed)
    co_return fail(Code::kUnavailable,
                   "no other server has confirmed the leader's clock; see: dogfs status");
  co_return leader_reply(root_.host().applied(), encode_cluster_time({stamp(), *confirmed}));
}

// An administrator declares this machine's clock correct. Other machines can still outvote it.
Task<Result<rpc::Reply>> ClusterClock::accept_time() {
  env_.log().warning("an administrator accepts this machine's clock");
  vote_.count_from(own_offset());
  count_changed_.set();
  next_vote_ = env_.now();
  wanted_.notify();
  co_await voted_.wait();
  co_return rpc::Reply();
}

void ClusterClock::describe(Metrics& metrics) const {
  if (!offsets_) return;
  const auto seconds = [](Duration time) {
    return static_cast<uint64_t>(std::chrono::abs(time) / 1s);
  };
  metrics.add("dogfs_clock_error_seconds", "Distance of this machine's clock from the cluster's.",
              seconds(own_offset() - offsets_->stamp));
  metrics.add("dogfs_clock_doubt_seconds", "Delay of expiry because clocks are not confirmed.",
              seconds(offsets_->stamp - offsets_->trusted.value_or(offsets_->stamp)));
}

}  // namespace dogfs::nodes
