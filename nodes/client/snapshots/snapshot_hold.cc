#include "nodes/client/snapshots/snapshot_hold.h"

#include <utility>

#include "core/base/outcome.h"
#include "core/env/cleanup.h"
#include "core/env/nursery.h"
#include "core/rpc/waits.h"
#include "nodes/client/put/put_parts.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kHoldRenewedEvery = 45s;
constexpr Duration kHoldRetriedAfter = 3s;
static_assert(4 * kHoldRenewedEvery < metadata::kHoldLapsesAfterMinutes * 1min);

using HeldWork = std::function<Task<Result<void>>()>;

Task<> work_beside_renewals(Nursery& renewals, SnapshotHold& hold, HeldWork& work,
                            Result<void>& outcome) {
  outcome = co_await hold.renew();
  if (!outcome) co_return;
  renewals.spawn(hold.keep());
  outcome = co_await work();
}

}  // namespace

SnapshotHold::SnapshotHold(Client& client, metadata::SnapshotNumber number, std::string reader,
                           Strength strength)
    : env_(client.put_parts().env),
      session_(client.put_parts().session, {}),
      reads_stale_(client.put_parts().options.stale),
      request_{.number = number,
               .id = env_.random().next(),
               .reader = std::move(reader),
               .yields = strength == Strength::kYielding} {
  session_.set_snapshot(0);
  // A long name is cut between characters.
  for (size_t end = metadata::kReaderNameBytesMax; request_.reader.size() > end; --end)
    if (end == 0 || (static_cast<uint8_t>(request_.reader[end]) & 0xc0) != 0x80) {
      request_.reader.resize(end);
      break;
    }
}

// Only a user is given a ticket, and needs it.
Task<> SnapshotHold::fetch_ticket() {
  const auto page = co_await session_.query_for<metadata::TreeSnapshotListing>(
      metadata::TreeSnapshotsQuery{.after = request_.number - 1});
  has_ticket_ = page && !page->value.snapshots.empty() &&
                page->value.snapshots.front().number == request_.number;
  if (has_ticket_) request_.ticket = page->value.snapshots.front().ticket;
}

Task<Result<void>> SnapshotHold::renew() {
  // A stale reader must not wait for a leader.
  if (reads_stale_) co_return Result<void>();
  if (!has_ticket_) co_await fetch_ticket();
  const bool was_held = std::exchange(may_be_held_, true);
  const auto held = co_await session_.execute(request_);
  failure_ = held ? std::nullopt : std::optional(held.error().code);
  if (held) co_return Result<void>();
  may_be_held_ = was_held || may_be_applied(held.error());
  has_ticket_ = has_ticket_ && failure_ != Code::kDenied;
  if (!held.error().is(ErrorReason::kNoSnapshot)) co_return Result<void>();
  may_be_held_ = false;
  co_return fail(held.error());
}

Task<> SnapshotHold::pause() {
  const bool is_passing = failure_ && outcome_of(*failure_).remedy == Remedy::kRepeat;
  co_await env_.sleep(is_passing ? kHoldRetriedAfter : kHoldRenewedEvery);
}

Task<> SnapshotHold::keep() {
  for (bool exists = true; exists; exists = (co_await renew()).has_value()) co_await pause();
}

Task<> SnapshotHold::release() {
  if (!std::exchange(may_be_held_, false)) co_return;
  metadata::HoldTreeSnapshot request = request_;
  request.releases = true;
  Session brief = session_.with_limit(waits::kAnswer);
  (void)co_await brief.execute(std::move(request));
}

Task<Result<void>> while_holding_snapshot(Env& env, Client& client, metadata::SnapshotNumber number,
                                          std::string reader, HeldWork work) {
  SnapshotHold hold(client, number, std::move(reader));
  Result<void> outcome;
  const auto held_work = [&](Nursery& renewals) {
    return work_beside_renewals(renewals, hold, work, outcome);
  };
  co_await with_cleanup(
      env, [&] { return nursery(env, held_work); }, [&] { return hold.release(); });
  co_return outcome;
}

}  // namespace dogfs::nodes
