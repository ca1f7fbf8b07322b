#include "nodes/metadata/leader/leader_loop.h"

#include "core/base/mutation.h"

namespace dogfs::nodes {

Task<> LeaderLoop::run() {
  for (;;) {
    co_await group_.leadership();
    term_ = group_.term();
    // Mutant M3100: a leader goes on with the knowledge of its last term.
    if (!MUTANT("M3100")) renew_state();
    co_await begin_term();
    while (in_term()) {
      co_await turn(term_);
      if (in_term()) co_await env_.sleep(pause());
    }
  }
}

}  // namespace dogfs::nodes
