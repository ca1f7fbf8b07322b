#include "nodes/metadata/state/current_state.h"

#include <utility>

#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

CurrentState::CurrentState(MetadataGroup& group)
    : group_(&group), state_(&group.state()), term_(group.term()) {}

bool CurrentState::lasts() const { return group_->leads(term_); }

Task<Result<metadata::Reply>> CurrentState::propose(metadata::Operation operation,
                                                    Premise premise) const {
  return group_->propose(term_, std::move(operation), std::move(premise));
}

}  // namespace dogfs::nodes
