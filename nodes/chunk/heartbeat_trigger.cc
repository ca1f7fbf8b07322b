#include "nodes/chunk/heartbeat_trigger.h"

#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kHeartbeatsApartMin = 10ms;
constexpr Duration kDeliveryLimit = waits::kOpinion;

}  // namespace

void HeartbeatTrigger::request() {
  ++requested_;
  changed_.notify();
}

Task<> HeartbeatTrigger::delivered() {
  const uint64_t wanted = requested_;
  const Instant limit = env_.now() + kDeliveryLimit;
  while (answered_ && delivered_ < wanted && env_.now() < limit)
    co_await changed_.wait_until(limit);
}

void HeartbeatTrigger::begin() {
  sent_ = requested_;
  begun_ = env_.now();
}

void HeartbeatTrigger::end(bool answered) {
  answered_ = answered;
  if (answered) delivered_ = sent_;
  changed_.notify();
}

Task<> HeartbeatTrigger::wait(Duration interval) {
  co_await env_.sleep_until(begun_ + kHeartbeatsApartMin);
  const Instant due = begun_ + interval;
  while (!(answered_ && requested_ > sent_) && env_.now() < due) co_await changed_.wait_until(due);
}

}  // namespace dogfs::nodes
