#include "core/rpc/pending_call.h"

#include <string>
#include <utility>

#include "core/rpc/channel.h"

namespace dogfs::rpc {
namespace {

// For a person. A call may be the last of many, with next to no time left: that says nothing.
std::string within_limit(Duration limit) {
  return limit < 1s ? "in time" : fmt::format("within {} ms", to_ms(limit));
}

}  // namespace

PendingCall::PendingCall(Channel& channel, Outgoing request, Ended ended)
    : channel_(channel),
      id_(++channel.last_call_),
      method_(static_cast<Method>(request.header.method)),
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
  // A full queue means a peer that does not read: then the connection is about to end.
  [[maybe_unused]] const bool told =
      channel_.outbox_.push_control({.type = FrameType::kCancel, .call = id_});
}

Error PendingCall::give_up(Duration waited) {
  const std::string server = channel_.address_.to_string();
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
  outcome_.emplace(std::move(outcome));
  ended_();
}

}  // namespace dogfs::rpc
