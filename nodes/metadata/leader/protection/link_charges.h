#pragma once
// LinkCharges: keeps a file's bytes charged to a name outside the trash. A tree enters or leaves
// the trash in one log entry, which cannot visit its files. So this loop then walks the group's
// own names in that tree, and proposes ChargeLiveLinks. A new leader walks the whole trash. Owned
// by the group's replica; one thread.

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/event.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class LinkChargesTerm {
 protected:
  struct MovedTree {
    InodeId directory;
    InodeId former_parent;
  };
  struct WalkedDirectory {
    InodeId directory;
    std::string from;  // the first name that was not visited
  };

  bool must_walk_trash_ = true;
  MovedTree replaced_;  // from the last directory row that was overwritten
  std::deque<MovedTree> moved_;
  std::vector<WalkedDirectory> walk_;
  std::vector<metadata::FileHandle> found_;
};

class LinkCharges final : public LeaderLoopWith<LinkChargesTerm>, private RowFollower {
 public:
  LinkCharges(Env& env, MetadataGroup& group) : LeaderLoopWith(env, group), RowFollower(group) {}

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 1ms; }
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override { must_walk_trash_ = true; }
  void find_files();
  void visit_next_name();

  Event tree_moved_{env_};
};

}  // namespace dogfs::nodes
