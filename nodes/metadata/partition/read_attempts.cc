#include "nodes/metadata/partition/read_attempts.h"

#include <algorithm>
#include <utility>

#include "core/namespace/store/groups/packing.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/partition/read_server.h"

namespace dogfs::nodes {
namespace {

// How long a read is retried: less than the time after which a client resends its request.
constexpr Duration kReadPatience = waits::kInsideRequest;
// Attempts before writers are delayed. The first often fails only because its log indexes are old.
constexpr int kFreeAttempts = 2;
// Appends and the leader's own commands name no path. If they keep changing the rows for so many
// attempts and so long, all commands are held.
constexpr int kAttemptsBeforeHoldAll = 4;
constexpr Duration kTimeBeforeHoldAll = 300ms;
constexpr Duration kPauseBetweenReads = 2ms;
constexpr Duration kOwnLockWait = 100ms;

Task<Result<ReadReply>> call_read_server(GroupDirectory& directory, GroupId group,
                                         ReadRequest request) {
  if (ReadServer* here = directory.read_server(group);
      here != nullptr && here->serves(request.stale)) {
    auto reply = co_await here->serve(request);
    if (reply || !reply.error().is(Code::kNotLeader)) co_return reply;
  }
  proto::GroupRequest call;
  request.stale ? call.set_stale_read(metadata::pack(request))
                : call.set_read(metadata::pack(request));
  auto answer = co_await directory.ask(group, std::move(call), directory.call_timeout_for(group));
  if (!answer) co_return fail(directory.no_answer_error(group, answer.error()));
  co_return decode_read_reply(answer->text());
}

// If the call is lost, the hold on writers expires by itself.
Task<> end_hold(GroupDirectory& directory, GroupId group, metadata::TransactionId reader) {
  (void)co_await call_read_server(directory, group,
                                  {.reader = reader, .wanted = UnfreezeRequest{}});
}

}  // namespace

ReadAttempts::ReadAttempts(const Parts& parts, metadata::TransactionId id, HeldPaths paths,
                           bool stale)
    : parts_(parts),
      id_(id),
      paths_(std::move(paths)),
      stale_(stale),
      phase_begun_(parts.env.now()) {}

ReadAttempts::~ReadAttempts() { release(); }

void ReadAttempts::release() {
  for (const GroupId group : std::exchange(holding_, {}))
    if (parts_.children != nullptr) parts_.children->spawn(end_hold(parts_.directory, group, id_));
}

Task<Result<void>> ReadAttempts::repeat(std::function<Task<Result<bool>>()> attempt) {
  const Duration patience = parts_.group.host().stretched(kReadPatience, round_trips::kTransaction);
  for (const Instant end = parts_.env.now() + patience;;) {
    begin();
    CO_TRY(done, co_await attempt());
    if (done && !is_discovery_attempt()) co_return Result<void>();
    if (!stale_ && !parts_.group.leading())
      co_return fail(Code::kNotLeader, "this server leads the group no more");
    if (parts_.env.now() > end && obstacle_) co_return fail(*obstacle_);
    if (parts_.env.now() > end)
      co_return fail(Code::kUnavailable,
                     "the metadata groups kept changing while they were read; try again");
    // Release the delayed writers while the read itself waits for a lock.
    if (obstacle_) release();
    if (!obstacle_ && !stale_) retry_after_change();
    if (attempts_in_phase_ >= kFreeAttempts || stale_)
      co_await parts_.env.sleep(kPauseBetweenReads);
  }
}

void ReadAttempts::begin() {
  since_ = parts_.seen;
  for (const auto& [group, server] : parts_.directory.read_servers())
    since_[group] = std::max(since_[group], server->group().state().applied());
  since_[parts_.group.id()] = parts_.group.state().applied();
  confirmed_.clear();
  obstacle_.reset();
}

void ReadAttempts::retry_after_change() {
  const Phase before = phase_;
  ++attempts_in_phase_;
  if (phase_ == Phase::kFree && attempts_in_phase_ >= kFreeAttempts)
    phase_ = paths_.from.empty() ? Phase::kHoldPaths : Phase::kSurvey;
  else if (phase_ == Phase::kSurvey)
    phase_ = Phase::kHoldPaths;
  else if (attempts_in_phase_ >= kAttemptsBeforeHoldAll &&
           parts_.env.now() - phase_begun_ > kTimeBeforeHoldAll)
    phase_ = Phase::kHoldAll;
  if (phase_ == before) return;
  attempts_in_phase_ = 0;
  phase_begun_ = parts_.env.now();
}

metadata::ReadPoint ReadAttempts::local_read_point() const {
  if (unchecked()) return {.stale = true};
  return {.since = since_.at(parts_.group.id())};
}

Task<bool> ReadAttempts::handle_conflict(metadata::Conflict conflict) {
  if (!conflict.locked) co_return false;
  obstacle_ = parts_.directory.locked_out(parts_.group.state().tables());
  const MetadataGroup::Waiter waiter(parts_.group);
  co_await parts_.group.stepped().wait_for(kOwnLockWait);
  co_return false;
}

ReadRequest ReadAttempts::request_for(const Call& call) {
  ReadRequest request{id_, call.wanted, unchecked(), since_[call.group], confirmed_[call.group]};
  if (ReadServer* here = parts_.directory.read_server(call.group))
    request.witness = here->follower_ack();
  if (phase_ < Phase::kHoldPaths) return request;
  holding_.insert(call.group);
  request.hold = phase_ == Phase::kHoldAll ? HeldPaths() : paths_;
  if (const auto end = ends_.find(call.group); end != ends_.end()) request.hold->to = end->second;
  return request;
}

Task<> ReadAttempts::make(Call& call, Result<void>& outcome) {
  // The reader uses its own group's rows directly, so no other server may answer for that group.
  ReadServer* const own =
      call.group == parts_.group.id() ? parts_.directory.read_server(call.group) : nullptr;
  auto reply =
      co_await (own != nullptr ? own->serve(request_for(call))
                               : call_read_server(parts_.directory, call.group, request_for(call)));
  if (!reply) {
    // The error of a group without a quorum takes precedence over that of a slow group.
    if (outcome || parts_.directory.is_missed(call.group)) outcome = fail(std::move(reply).error());
    co_return;
  }
  call.reply = *std::move(reply);
  parts_.directory.learn(call.reply.slots);
  if (!unchecked()) parts_.seen[call.group] = confirmed_[call.group] = call.reply.applied;
  if (call.reply.state == ReadState::kLocked) obstacle_ = call.reply.obstacle;
}

Task<Result<bool>> ReadAttempts::ask(std::vector<Call>& calls) {
  Result<void> outcome;
  co_await nursery(parts_.env, [&](Nursery& round) {
    for (Call& call : calls) round.spawn(make(call, outcome));
    return round.join();
  });
  CO_TRY_VOID(outcome);
  co_return std::ranges::all_of(
      calls, [](const Call& call) { return call.reply.state == ReadState::kSteady; });
}

}  // namespace dogfs::nodes
