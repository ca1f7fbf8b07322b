#include "core/trust/whole_state.h"

namespace dogfs::trust {

Result<WholeState> WholeState::of_log(uint64_t version, const Rows& rows, const State& own) {
  if (version > 0) {
    TRY(logged, State::from_rows(version, rows));
    return WholeState(std::move(logged));
  }
  if (!own.authorities.empty() && own.authorities.back().wrapped_seed.empty())
    return fail(Code::kUnavailable,
                "this metadata server has not got the key of the certificate authority; restart "
                "it, so that another server leads");
  return WholeState(own);
}

Rows WholeState::changes_to(const Rows& logged) const {
  Rows changes = rows();
  for (const auto& [name, value] : logged)
    if (const auto [row, is_deleted] = changes.try_emplace(name);
        !is_deleted && row->second == value)
      changes.erase(row);
  return changes;
}

}  // namespace dogfs::trust
