#include "nodes/mount/caches/lease_keeper.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "core/env/hold_up.h"
#include "core/env/nursery.h"

namespace dogfs::mount {
namespace {

// A grant needs the servers' disks and a query does not, so a program waits only this long for it.
constexpr Duration kLeaseAwaitedFor = waits::kGlance;
constexpr Duration kLeasesIdleAfter = 3s;
constexpr Duration kPauseAfterFailedGrant = 5s;
constexpr size_t kGrantsInFlightMax = 64;

metadata::DirectoryLeaseQuery renewal_of(const GroupLeases& group) {
  return {.slot = group.slots.first,
          .token = group.token,
          .term = group.term,
          .confirmed = group.last_recall};
}

// The leader waits for longer than a lease lasts, unless a clock runs at the wrong speed. Checkers
// hear of this as the use of a lease on directory 0.
void report_early_end(MountParts& parts, const GroupLeases& group) {
  parts.env.log().warning(
      "metadata group {} ended leases that this mount still relied on; check the clocks of both "
      "machines, or mount with --no-leases",
      group.slots.first);
  if (parts.options.on_lease_use) parts.options.on_lease_use(group.token, InodeId(), {});
}

}  // namespace

LeaseKeeper::LeaseKeeper(MountParts& parts, ClusterCalls& calls)
    : parts_(parts),
      calls_(calls),
      held_calls_(parts.env, parts.puts.rpc,
                  {.servers = parts.puts.session.calls().servers(),
                   .members = parts.puts.session.calls().members(),
                   .world = parts.puts.session.calls().world()}),
      held_session_(parts.env, held_calls_, waits::kOperation, std::nullopt),
      session_(parts.puts.session.with_limit(waits::kCommit)),
      answered_(parts.env) {}

Task<> LeaseKeeper::acquire(InodePointer directory) {
  if (directory->lease) co_await resume(directory);
  if (directory->lease || !parts_.takes_leases() || parts_.background == nullptr) co_return;
  const InodeId id = directory->file.file;
  if (!requested_.contains(id)) {
    const bool is_refused =
        parts_.env.now() < std::max(directory->lease_refused_until, no_requests_until_);
    if (is_refused || directory->removed || !directory->is_directory() ||
        directory->status->striped || requested_.size() >= kGrantsInFlightMax)
      co_return;
    requested_[id] = parts_.env.now();
    parts_.spawn(request(directory));
  }
  while (requested_.contains(id))
    if (!co_await answered_.wait_until(requested_.at(id) + kLeaseAwaitedFor)) co_return;
}

Task<> LeaseKeeper::resume(InodePointer inode) {
  if (!inode->lease) inode = InodePointer(inode->parent);
  if (!inode || !inode->lease) co_return;
  const Group group = inode->lease->group;
  start_renewals(group);
  const Instant deadline = group->resumed + kLeaseAwaitedFor;
  while (group->is_renewing && !group->is_valid(parts_.env) && parts_.env.now() < deadline)
    co_await answered_.wait_until(deadline);
}

LeaseKeeper::SentQuery LeaseKeeper::stamp(metadata::DirectoryLeaseQuery& query) {
  query.sequence = ++last_query_;
  return {query.token, parts_.inodes.now(), parts_.env.wall_now()};
}

// Answers come in any order. Returns the answer's group, or null if the answer is outdated.
LeaseKeeper::Group LeaseKeeper::take_answer(const SentQuery& sent,
                                            const metadata::DirectoryLeaseAnswer& answer) {
  if (sent.token != parts_.leased.token()) return nullptr;
  const Instant now = parts_.env.now();
  Group& group = groups_[answer.first_slot];
  if (!group || group->token != sent.token) group = std::make_shared<GroupLeases>(sent.token);
  if (answer.epoch != group->epoch || answer.incarnation != group->incarnation) {
    if (sent.time.when <= group->epoch_changed && answer.epoch <= group->highest_epoch)
      return nullptr;
    const size_t held = parts_.leased.directories();
    parts_.leased.drop_all(group.get());
    if (parts_.leased.directories() < held && group->is_valid(parts_.env) &&
        answer.incarnation == group->incarnation)
      report_early_end(parts_, *group);
    group->slots = {static_cast<uint16_t>(answer.first_slot),
                    static_cast<uint16_t>(answer.last_slot)};
    group->incarnation = answer.incarnation;
    group->epoch = answer.epoch;
    group->highest_epoch = std::max(group->highest_epoch, answer.epoch);
    group->epoch_changed = now;
    group->valid_until = Instant::min();
  }
  for (const metadata::RecalledLease& lease : answer.recalled) {
    const size_t before = parts_.leased.directories();
    if (lease.whole) parts_.leased.drop_all(group.get());
    parts_.leased.drop(lease.directory);
    parts_.counts.recalled_leases += before - parts_.leased.directories();
    group->recalled = now;
  }
  group->term = answer.term;
  group->last_recall = answer.last_recall;
  const Duration lasts = metadata::kDirectoryLeaseTime;
  if (answer.renews && sent.time.when > group->paused &&
      sent.time.when + lasts > group->valid_until) {
    group->valid_until = sent.time.when + lasts;
    group->wall_valid_until = {sent.wall.nanoseconds + lasts.count()};
  }
  return group;
}

Task<> LeaseKeeper::request(InodePointer directory) {
  const InodeId id = directory->file.file;
  metadata::DirectoryLeaseQuery query{.slot = slot_of(id).value,
                                      .token = parts_.leased.token(),
                                      .mount = parts_.handover.token,
                                      .wanted = id};
  const SentQuery sent = stamp(query);
  ++parts_.counts.queries;
  const auto reply = co_await session_.query_for<metadata::DirectoryLeaseAnswer>(query);
  while (parts_.env.buggify(kGrantHeldUp)) co_await parts_.env.sleep(4 * kHoldUpStep);
  requested_.erase(id);
  answered_.notify();
  const Instant now = parts_.env.now();
  if (!reply) {
    no_requests_until_ = std::max(no_requests_until_, now + kPauseAfterFailedGrant);
    co_return;
  }
  const metadata::DirectoryLeaseAnswer& answer = reply->value;
  directory->lease_refused_until = now + std::chrono::milliseconds(answer.refused_for_ms);
  const Group group = take_answer(sent, answer);
  if (!group || !group->epoch) co_return;
  start_renewals(group);
  if (!answer.granted) co_return;
  if (!group->is_valid(parts_.env) || !parts_.leased.begin(directory, group, sent.time.when)) {
    directory->lease_refused_until = now + metadata::kRenewalHeldFor + (now - sent.time.when);
    co_return;
  }
  parts_.inodes.accept(*directory, *answer.granted,
                       {directory->lease->since, sent.time.own_changes});
  parts_.leased.keep_page(directory, "", answer.page, sent.time, true);
  calls_.settle_caches_soon(answer.page);
}

void LeaseKeeper::start_renewals(const Group& group) {
  group->used = parts_.env.now();
  if (parts_.background == nullptr || std::exchange(group->is_renewing, true)) return;
  group->resumed = group->used;
  parts_.spawn(renew_while_used(group));
}

Task<> LeaseKeeper::renew_while_used(Group group) {
  for (const GroupId known : session_.calls().routes().groups()) held_calls_.routes().learn(known);
  for (bool is_first = true; group->token == parts_.leased.token() && group->epoch &&
                             parts_.env.now() - group->used < kLeasesIdleAfter;
       is_first = false) {
    metadata::DirectoryLeaseQuery query = renewal_of(*group);
    query.waits = group->is_valid(parts_.env);
    ++(is_first && !query.waits ? parts_.counts.queries : parts_.counts.lease_renewals);
    const SentQuery sent = stamp(query);
    nodes::Session& session = query.waits ? held_session_ : session_;
    const auto reply = co_await session.query_for<metadata::DirectoryLeaseAnswer>(query);
    // This delays writers as a dead mount does, so it happens only where leases are being checked.
    if (parts_.options.on_lease_use && parts_.env.buggify(kRenewalHeldUp))
      co_await parts_.env.sleep(metadata::kDirectoryLeaseSilence);
    if (reply) take_answer(sent, reply->value);
    // The groups are others than before, as after an import; or the mount's key is refused.
    if (reply ? reply->value.first_slot != query.slot : reply.error().is(Code::kDenied)) {
      parts_.leased.drop_all(group.get());
      group->epoch = {};
    }
    answered_.notify();
    if (!reply) co_await parts_.env.sleep(kLeaseAwaitedFor);
  }
  group->is_renewing = false;
  if (group->epoch) co_await sign_off(group);
}

// Tells the leader that no writer needs to wait for this mount.
Task<> LeaseKeeper::sign_off(Group group) {
  group->valid_until = Instant::min();
  group->paused = parts_.env.now();
  metadata::DirectoryLeaseQuery query = renewal_of(*group);
  query.pauses = true;
  query.ends = group->token != parts_.leased.token();
  stamp(query);
  ++parts_.counts.lease_renewals;
  nodes::Session brief = session_.with_limit(waits::kOpinion);
  std::ignore = co_await brief.query(query);
}

Task<> LeaseKeeper::release_all() {
  no_requests_until_ = kNever;
  parts_.leased.abandon();
  co_await nursery(parts_.env, [this](Nursery& children) {
    for (const auto& [slot, group] : groups_)
      if (std::exchange(group->epoch, {})) children.spawn(sign_off(group));
    return children.join();
  });
}

}  // namespace dogfs::mount
