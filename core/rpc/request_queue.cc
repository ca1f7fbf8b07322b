#include "core/rpc/request_queue.h"

#include <algorithm>
#include <utility>

#include "core/rpc/overload.h"
#include "core/rpc/session.h"

namespace dogfs::rpc {
namespace {

// The target length of an event-loop turn. Raft needs several turns within an election timeout.
constexpr Duration kTurnMax = 10ms;
constexpr size_t kSliceMin = 8;
constexpr size_t kSliceMax = 256;
constexpr Duration kOverloadIsReportedFor = 15s;

// In a cluster that requires authentication, a caller's claim to be a server is not enough.
bool is_server(const Peer& peer) {
  const trust::Role role = peer.principal.role;
  if (role == trust::Role::kUnchecked) return peer.identity.node.value != 0;
  return role == trust::Role::kMetadata || role == trust::Role::kChunk;
}

}  // namespace

RequestPriority request_priority_of(Method method, const Peer& peer) {
  if (is_server(peer)) return RequestPriority::kFirst;
  switch (method) {
    case Method::kMetadataExecute:
    case Method::kMetadataQuery:
    case Method::kMetadataStaleQuery:
    case Method::kShardBegin:
    case Method::kShardRead: return RequestPriority::kRefusable;
    case Method::kRelay:
    case Method::kShardWrite:
    case Method::kShardFinish:
    case Method::kShardAbort:
    case Method::kBlockRebuild:
    case Method::kAppendRecord: return RequestPriority::kInOrder;
    default: return RequestPriority::kFirst;
  }
}

bool RequestQueue::admits_now(RequestPriority urgency) {
  if (urgency == RequestPriority::kFirst) return true;
  if (left_ == 0 || !waiting_.empty()) return false;
  if (--left_ == 0) due_.notify();
  return true;
}

void RequestQueue::add(std::shared_ptr<Session*> session, uint64_t call, RequestPriority urgency) {
  const bool refusable = urgency == RequestPriority::kRefusable;
  waiting_.push_back({std::move(session), call, refusable ? env_.now() + kQueueTimeMax : kNever});
}

// Requests queue only once a turn's quota is used up, so the loop sleeps until that happens.
Task<> RequestQueue::run() {
  for (;;) {
    while (left_ > 0) co_await due_.wait();
    const Instant begun = env_.now();
    begin_slice();
    if (left_ > 0) continue;
    co_await env_.sleep(Duration());
    const bool too_long = env_.now() - begun > kTurnMax;
    slice_ = std::clamp(too_long ? slice_ / 2 : slice_ * 2, kSliceMin, kSliceMax);
  }
}

void RequestQueue::begin_slice() {
  const Instant now = env_.now();
  left_ = slice_;
  while (!waiting_.empty() && (left_ > 0 || waiting_.front().refused_at <= now)) {
    const Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    Session* const session = *next.session;
    if (session == nullptr) continue;
    if (next.refused_at > now)
      left_ -= session->begin_queued(next.call) ? 1 : 0;
    else
      session->refuse_queued(next.call);
  }
}

void RequestQueue::note_refusal() {
  if (!is_overloaded())
    env_.log().warning("rpc: this server is overloaded, and refuses some requests of clients");
  overloaded_until_ = env_.now() + kOverloadIsReportedFor;
  ++refused_;
  if (also_refused_ != nullptr) ++*also_refused_;
}

}  // namespace dogfs::rpc
