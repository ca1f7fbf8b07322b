#pragma once
// RequestQueue: keeps a server's event loop responsive while clients ask for more than it can do.
//
// Reading a request is cheap, and handling it is not. A loop that handles each request as it reads
// it leaves the backlog in the kernel, where nobody knows its age, and Raft waits behind it. So
// only a slice of the clients' requests begins in one turn of the loop. The others wait here, in
// order, and one that has waited for too long is refused before its handler has seen it. One-way
// messages and the requests of other servers never wait here.
//
// Owned by the Server; one thread. A lightly loaded server pays a counter, and one turn for each
// slice.

#include <cstdint>
#include <deque>
#include <memory>

#include "core/base/time.h"
#include "core/env/event.h"
#include "core/rpc/types.h"

namespace dogfs::rpc {

class Session;

enum class RequestPriority : uint8_t {
  kFirst,      // the request bypasses the queue
  kInOrder,    // the request is queued but never shed, because it continues earlier work
  kRefusable,  // the request is queued, and shed if it waits too long
};
RequestPriority request_priority_of(Method method, const Peer& peer);

class RequestQueue {
 public:
  // If `refused` is given, each refusal is also counted there.
  RequestQueue(Env& env, uint64_t* refused) : env_(env), also_refused_(refused), due_(env) {}

  // Loops forever, starting or refusing the queued requests.
  Task<> run();
  // Whether a request may begin now. If so, it counts against this event-loop turn's quota.
  bool admits_now(RequestPriority urgency);
  // Queues a call. Its session, if still alive, is later told to begin or to refuse the call.
  void add(std::shared_ptr<Session*> session, uint64_t call, RequestPriority urgency);

  // The server has refused a request for overload: here, or for another of its queues.
  void note_refusal();
  size_t size() const { return waiting_.size(); }
  uint64_t refused() const { return refused_; }
  // Whether the server has refused a request within the last seconds.
  bool is_overloaded() const { return env_.now() < overloaded_until_; }

 private:
  struct Waiting {
    std::shared_ptr<Session*> session;
    uint64_t call;
    Instant refused_at;
  };

  void begin_slice();

  Env& env_;
  uint64_t* const also_refused_;
  Event due_;  // set when this event-loop turn's quota of requests is used up
  std::deque<Waiting> waiting_;
  size_t slice_ = 32;
  size_t left_ = slice_;  // requests that may still begin in this turn of the event loop
  uint64_t refused_ = 0;
  Instant overloaded_until_ = Instant::min();
};

}  // namespace dogfs::rpc
