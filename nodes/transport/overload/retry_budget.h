#pragma once
// RetryBudget: how one client backs off from a leader that refuses for overload. It makes requests
// wait, and fails none that has time left. Other failures do not concern it, so the search for a
// new leader keeps its pace.
//
// - Ten answers earn one quick retry. A retry beyond that budget waits for up to a second.
// - A refusal halves the number of requests that the client has in flight, and answers raise it
//   again, as in TCP. New requests wait here, in order, where they cost the server nothing. A
//   refused request keeps its place, so new ones cannot starve it.
//
// Owned by MetadataCalls, one for each group; one thread. It holds nothing back until the first
// refusal.

#include <cstddef>
#include <list>
#include <optional>

#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task.h"

namespace dogfs::nodes {

class RetryBudget {
 public:
  // One request, with all its attempts. The budget outlives it.
  class Request {
   public:
    Request(RetryBudget& budget, Instant deadline);
    ~Request();
    Request(const Request&) = delete;
    Request& operator=(const Request&) = delete;

    // Whether the request may be sent now. If not, call wait() first.
    bool may_send_now() const { return placed_; }
    // Waits until the request may be sent. Returns false if too little time is left for an attempt.
    Task<bool> wait();
    void answered();
    // After a refusal for overload: waits until the retry. False: the time is too short for one.
    Task<bool> back_off();

   private:
    friend class RetryBudget;
    RetryBudget& budget_;
    const Instant last_attempt_;  // the latest time to start an attempt that can still be answered
    Instant sent_;
    int refusals_ = 0;
    bool placed_ = false;
    Event turn_;
    std::optional<std::list<Request*>::iterator> in_line_;
  };

  explicit RetryBudget(Env& env) : env_(env) {}
  RetryBudget(const RetryBudget&) = delete;
  RetryBudget& operator=(const RetryBudget&) = delete;

 private:
  static constexpr int kAnswersPerRetry = 10;
  static constexpr int kSavedAnswersMax = 10 * kAnswersPerRetry;

  bool has_capacity() const;
  void admit_waiting();

  Env& env_;
  int saved_answers_ = kSavedAnswersMax;
  size_t under_way_ = 0;
  size_t window_ = 0;   // the limit on requests in flight, until `limited_until_`
  size_t answers_ = 0;  // answers since the window last changed
  Instant halved_ = Instant::min();
  Instant limited_until_ = Instant::min();
  std::list<Request*> line_;
};

}  // namespace dogfs::nodes
