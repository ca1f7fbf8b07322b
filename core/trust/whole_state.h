#pragma once
// WholeState: a state of trust that has the authority's key and the join tokens. A plain State may
// be the copy for chunk servers, which a new metadata server gets first, too. A change that began
// from that copy would erase those secrets, so only a WholeState gives rows for the metadata log.

#include <cstdint>
#include <utility>

#include "core/trust/state.h"

namespace dogfs::trust {

class WholeState : public State {
 public:
  // The state in the metadata log. Before the first change the log has version 0, and then the
  // state is `own`, of the server that created the cluster. kCorrupt: malformed rows.
  // kUnavailable: the log has version 0, and `own` is a copy.
  static Result<WholeState> of_log(uint64_t version, const Rows& rows, const State& own);

  // The rows that differ from those of the log. An empty value deletes its row.
  Rows changes_to(const Rows& logged) const;

 private:
  explicit WholeState(State state) : State(std::move(state)) {}
};

}  // namespace dogfs::trust
