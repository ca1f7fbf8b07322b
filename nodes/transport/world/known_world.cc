#include "nodes/transport/world/known_world.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/slots.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kRightsOfRefusedKey = 0;

}  // namespace

std::unexpected<Error> other_history() {
  return fail(Code::kUnavailable, ErrorReason::kOtherHistory,
              "the metadata were recovered or imported meanwhile; look at the file, and try again");
}

KnownWorld::Watch::Watch(std::shared_ptr<KnownWorld> world, Listener on_change)
    : world_(std::move(world)),
      place_(world_->listeners_.insert(world_->listeners_.end(), std::move(on_change))) {}

Incarnation KnownWorld::incarnation(GroupId group) const {
  const auto known = groups_.find(group);
  return known == groups_.end() ? Incarnation() : known->second.incarnation;
}

KnownWorld::Asked KnownWorld::ask(GroupId group) const {
  const auto known = groups_.find(group);
  return {history_, changes_, known == groups_.end() ? LogIndex() : known->second.position};
}

// Old copies of the servers keep their incarnation. They show by a query that is answered before an
// entry which was committed when the query was sent.
bool KnownWorld::is_other_history(const Asked& asked, const Answer& answer) const {
  const Incarnation known = incarnation(answer.group);
  if (!known) return highest_ && answer.incarnation > highest_;
  return answer.incarnation != known ||
         (answer.is_query && answer.position && answer.position < asked.position &&
          metadata::group_of_position(answer.position) == answer.group);
}

bool KnownWorld::hear(const Asked& asked, const Answer& answer) {
  if (!answer.incarnation) return true;
  if (asked.history != history_) return false;
  const bool is_overtaken = asked.changes != changes_ && answer.rights != rights_;
  if (is_overtaken && answer.is_query) return false;
  const bool is_other = is_other_history(asked, answer);
  if (is_other) groups_.clear();
  Group& group = groups_[answer.group];
  group.incarnation = answer.incarnation;
  if (metadata::group_of_position(answer.position) == answer.group)
    group.position = std::max(group.position, answer.position);
  highest_ = std::max(highest_, answer.incarnation);
  if (is_other) announce(WorldChange::kHistory);
  if (!is_overtaken) hear_rights(answer.rights);
  return true;
}

void KnownWorld::hear_refusal(const Asked& asked) {
  if (asked.changes == changes_) hear_rights(kRightsOfRefusedKey);
}

// That server may be behind its leader, so only a higher incarnation says anything.
void KnownWorld::hear_of(Incarnation incarnation) {
  if (!highest_ || incarnation <= highest_) return;
  highest_ = incarnation;
  groups_.clear();
  announce(WorldChange::kHistory);
}

void KnownWorld::hear_rights(uint64_t rights) {
  if (std::exchange(rights_, rights).value_or(rights) != rights) announce(WorldChange::kRights);
}

void KnownWorld::announce(WorldChange change) {
  ++changes_;
  if (change == WorldChange::kHistory) ++history_;
  for (const Watch::Listener& listener : listeners_) listener(change);
}

}  // namespace dogfs::nodes
