#include "nodes/metadata/leader/leader_loop.h"

#include "core/base/check.h"

namespace dogfs::nodes {

static constexpr Duration kRestBetweenBudgets = 5ms;

RowFollower::RowFollower(MetadataGroup& group) : listeners_(group.listeners()) {
  listeners_.push_back(this);
}

RowFollower::~RowFollower() { std::erase(listeners_, this); }

Task<> LeaderLoop::rest() { return env_.sleep(kRestBetweenBudgets); }

const CurrentState& LeaderLoop::current() const {
  CHECK(current_.has_value(), "a loop reads the rows before its leader has caught up");
  return *current_;
}

// A restarted server is elected with the state of its last Raft snapshot. The work in that state
// may have ended long ago.
Task<> LeaderLoop::catch_up(Term term) {
  while (group_.leads(term)) {
    if (const auto state = co_await whole_group_.catch_up(); state && state->term() == term) {
      current_ = *state;
      co_return;
    }
    co_await rest();
  }
}

Task<> LeaderLoop::run() {
  for (;;) {
    co_await group_.leadership();
    const Term term = group_.term();
    renew_state();
    note_election();
    co_await catch_up(term);
    if (in_term()) co_await begin_term();
    while (in_term()) {
      continues_soon_ = false;
      co_await turn(term);
      if (in_term()) co_await env_.sleep(continues_soon_ ? kRestBetweenBudgets : pause());
    }
  }
}

}  // namespace dogfs::nodes
