#pragma once
// Routes: a caller's hints about a partitioned cluster: which groups there are, and which slots
// have the names of which directories. A wrong hint costs a referral and does no harm. Owned by
// MetadataCalls; one thread.

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/api/slots.h"

namespace dogfs::nodes {

// What a request is about, as far as that decides its group.
struct RouteKey {
  std::optional<Slot> slot = {};  // the slot of a file or block that is named by id
  std::string path = {};          // used if there is no slot; empty: the root group
};

RouteKey route_key(const metadata::Operation& operation);
RouteKey route_key(const metadata::Query& query);

class Routes {
 public:
  bool partitioned() const { return seen_.size() > 1; }
  void learn(GroupId group);
  bool knows(GroupId group) const { return seen_.contains(group); }
  std::vector<GroupId> groups() const;  // in ascending order
  GroupId group_of(Slot slot) const { return metadata::group_owning_slot(seen_, slot)->first; }
  GroupId group_of(const RouteKey& key) const;
  bool in_one_group(BlockId a, BlockId b) const {
    return group_of(slot_of(a)) == group_of(slot_of(b));
  }
  // Learns from a referral, and returns the group to ask next.
  GroupId referred(const RouteKey& key, const metadata::Elsewhere& to);
  // Records which slots hold the names of the directory at `path`.
  void learn_names(std::string path, const metadata::Elsewhere& names);

  // The highest log index that the group has answered with; 0: it has not answered.
  LogIndex seen(GroupId group) const { return knows(group) ? seen_.at(group) : LogIndex(); }
  void answered(GroupId group, LogIndex index);

 private:
  struct Names {
    InodeId directory;
    metadata::SlotRange slots;
  };
  using Hints = std::map<std::string, Names, std::less<>>;

  void keep(std::string path, const metadata::Elsewhere& names);
  // The hint for the deepest directory on the path, the path itself included.
  Hints::const_iterator hint_for(std::string_view path) const;

  std::map<GroupId, LogIndex> seen_{{kRootGroup, LogIndex()}};
  Hints hints_;  // by the path of a directory; that of the root is empty
};

}  // namespace dogfs::nodes
