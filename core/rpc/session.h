#pragma once
// Session: a server's side of one connection: its handshake, and the calls that it has begun. Lives
// in the frame of the task that serves the connection.

#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "core/env/alarm.h"
#include "core/env/cancel_scope.h"
#include "core/rpc/caller_check.h"
#include "core/rpc/connection.h"
#include "core/rpc/server.h"

namespace dogfs::rpc {

class Session final : private Connection::Receiver {
 public:
  // The server outlives it. `arrival` is its number among the unproven connections.
  Session(Server& server, Stream stream, uint64_t arrival);
  ~Session() override;

  // Until the connection ends, or cancelled.
  Task<> run();
  // What a Responder says; ignored when the call is over.
  void answer_directly(uint64_t id, Result<Reply> result);
  // For the RequestQueue. False: the call was cancelled meanwhile.
  bool begin_queued(uint64_t id);
  void refuse_queued(uint64_t id);

 private:
  struct Running {
    Running(Env& env, const Handler& h, Call c, uint64_t bytes)
        : handler(h),
          method(c.method),
          begun(env.now()),
          deadline(c.deadline),
          call(std::move(c)),
          cost(bytes),
          scope(env) {}
    const Handler& handler;
    const Method method;
    const Instant begun;
    Instant deadline;
    Call call;            // until the handler takes it
    const uint64_t cost;  // held of the window
    CancelScope scope;    // of the handler
    std::optional<Result<Reply>> result;
    bool cancelled = false;
    bool held_back = false;  // its time stands still until earlier responses have left
  };
  // A call with a direct handler, begun and not answered.
  struct Direct {
    uint64_t cost;
    Instant deadline;
    Method method;
    Instant begun;
  };
  // One that has to wait for room.
  struct WaitingDirect {
    uint64_t id;
    const DirectHandler& handler;
    Call call;
  };
  // One in the server's RequestQueue.
  struct Queued {
    Call call;
    uint64_t cost;
  };

  std::optional<Ending> receive(Frame frame) override;
  void wrote() override { start_waiting(); }
  void congested() override;
  Result<void> admit(Method method);
  Result<void> check_relay();
  Result<void> unwrap_relayed(Frame& frame);
  void note_proof(bool was_served);
  std::optional<Ending> request(Frame frame);
  void begin(uint64_t id, Call call, uint64_t cost);
  bool take_shortcut(uint64_t id, const Call& call, uint64_t cost);
  void begin_directly(const DirectHandler& handler, uint64_t id, Call call, uint64_t cost);
  bool drop_queued(uint64_t id);
  size_t calls() const { return calls_.size() + direct_.size() + queued_.size(); }
  bool has_room() const { return outbox_.bytes() < server_.options_.window; }
  std::optional<Ending> one_way(Frame frame);
  std::optional<Ending> cancel(uint64_t id);
  const Peer& caller_of(const Frame& frame) const;
  Call make_call(Frame frame) const;

  Task<> serve(Nursery& children);
  void start_waiting();
  Task<> run_call(uint64_t id);
  Task<> run_handler(Running& running);
  void watch(Instant deadline);
  void end_overdue();
  bool extend_for_transfers(uint64_t id, Method method, Instant begun, Instant& deadline);
  void finish(uint64_t id);
  void respond(uint64_t id, Result<Reply> result);

  Env& env_;
  Server& server_;
  Connection connection_;
  Outbox outbox_;
  Peer peer_;
  CallerCheck caller_;
  uint64_t arrival_;  // 0 once it is proven
  uint64_t last_request_ = 0;
  uint64_t reported_request_ = 0;  // last_request_, when progress was last reported
  Instant transfers_checked_ = Instant::min();
  Nursery* children_ = nullptr;  // while serve() runs
  std::map<uint64_t, Queued> queued_;
  std::map<uint64_t, std::unique_ptr<Running>> calls_;
  std::deque<uint64_t> waiting_;      // of calls_, not yet begun
  size_t handlers_ = 0;               // of calls_, begun
  std::map<uint64_t, Peer> relayed_;  // the true callers, by call
  std::map<uint64_t, Direct> direct_;
  std::deque<WaitingDirect> waiting_direct_;  // of direct_, not yet begun
  Instant next_look_ = kNever;                // at the deadlines of calls_ and direct_
  std::optional<Alarm> look_;
  const std::shared_ptr<Session*> self_;  // null behind it once this is gone
};

}  // namespace dogfs::rpc
