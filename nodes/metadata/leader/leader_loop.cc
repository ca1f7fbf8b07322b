#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

static constexpr Duration kRestBetweenBudgets = 5ms;

RowFollower::RowFollower(MetadataGroup& group) : listeners_(group.listeners()) {
  listeners_.push_back(this);
}

RowFollower::~RowFollower() { std::erase(listeners_, this); }

Task<> LeaderLoop::rest() { return env_.sleep(kRestBetweenBudgets); }

Task<> LeaderLoop::run() {
  for (;;) {
    co_await group_.leadership();
    term_ = group_.term();
    renew_state();
    co_await begin_term();
    // A restarted server is elected with the state of its last Raft snapshot. The work in that
    // state may have ended long ago.
    while (in_term() && !group_.is_current() && !co_await group_.host().read_barrier())
      co_await env_.sleep(pause());
    while (in_term()) {
      continues_soon_ = false;
      co_await turn(term_);
      if (in_term()) co_await env_.sleep(continues_soon_ ? kRestBetweenBudgets : pause());
    }
  }
}

}  // namespace dogfs::nodes
