#include "core/rpc/pending_call.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/rpc/channel.h"

namespace dogfs::rpc {
namespace {

// Words the timeout for an error. A tiny limit is omitted: it is the rest of a longer deadline.
std::string within_limit(Duration limit) {
  return limit < 1s ? "in time" : fmt::format("within {} ms", to_ms(limit));
}

// Retrying these bulk calls doubles the traffic, as an abandoned frame is still sent to its end.
bool is_costly_to_repeat(Method method) {
  return method == Method::kShardRead || method == Method::kAppendEntries ||
         method == Method::kAppendRecord;
}

}  // namespace

PendingCall::PendingCall(Channel& channel, Outgoing request, Ended ended)
    : channel_(channel),
      id_(++channel.last_call_),
      method_(static_cast<Method>(request.header.method)),
      begun_(channel.env_.now()),
      limit_(request.limit.value_or(limits::kCallDeadlineMax)),
      ended_(std::move(ended)) {
  request.header.call = id_;
  ticket_ = channel_.outbox_.push(std::move(request));
  channel_.calls_.emplace(id_, this);
  channel_.demand_.set();
}

PendingCall::~PendingCall() {
  channel_.calls_.erase(id_);
  const bool unsent = withdraw();
  channel_.leave_if_idle();
  if (!channel_.connection_) return;
  if (cost_ > 0) channel_.connection_->consumed(cost_);
  if (unsent || outcome_) return;
  // The cancel is dropped if the queue is full: the peer is not reading, so the connection ends.
  [[maybe_unused]] const bool told =
      channel_.outbox_.push_control({.type = FrameType::kCancel, .call = id_});
}

Instant PendingCall::progressed() const {
  const Instant last = outcome_ ? progress_ : std::max(progress_, channel_.progress_for(id_));
  return last > begun_ ? last : Instant::min();
}

Instant PendingCall::moved() const { return std::max(begun_, progressed()); }

Instant PendingCall::due() const {
  // A running DNS lookup counts as constant progress, so a tiny timeout would make the caller spin.
  const Duration least =
      channel_.resolving_ ? waits::kGlance : waits::kRoundTrips * channel_.likely_round_trip();
  Duration stall = channel_.stall_allowance_since(begun_);
  // On a congested link, also allow for stalls at its rate: this connection's own may mislead.
  const OwnLink& own = channel_.own_link_;
  if (is_costly_to_repeat(method_) && own.congested > begun_ &&
      channel_.likely_round_trip() >= kWideAreaRoundTrip)
    stall = std::max(stall, stall_allowance(own.rate));
  return moved() + std::max(limit_, least) + stall;
}

Duration PendingCall::overtaken_by() const {
  return std::max(channel_.answered_.begun, begun_) - begun_;
}

Error PendingCall::give_up(Duration waited) {
  const std::string server = channel_.address_.to_string();
  if (channel_.resolving_ && withdraw())
    return {Code::kUnavailable,
            fmt::format("not sent to {}: the name server has not answered the look-up", server)};
  if (withdraw())
    return {Code::kUnavailable, fmt::format("not sent to {} {}", server, within_limit(waited))};
  return {Code::kUnknown, fmt::format("{} did not answer {} {}", server, method_name(method_),
                                      within_limit(waited))};
}

bool PendingCall::withdraw() {
  withdrawn_ = withdrawn_ || channel_.outbox_.withdraw(ticket_);
  return withdrawn_;
}

void PendingCall::finish(Result<Reply> outcome) {
  if (outcome_) return;
  progress_ = std::max(progress_, channel_.progress_for(id_));
  outcome_.emplace(std::move(outcome));
  ended_();
}

}  // namespace dogfs::rpc
