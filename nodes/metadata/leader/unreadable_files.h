#pragma once
// UnreadableFiles: the paths of some unreadable files, for the cluster's status. Repair knows only
// the blocks, and no index leads from a block to its files. So the leader scans all rows, in
// slices, whenever the set of unreadable blocks changes. A file may use blocks of any group. The
// group of its name holds its row or a copy, so each group looks for the blocks of all groups. A
// block of a span (a row that holds a part of a file) affects the files that use the span, if their
// rows are in the span's group. Owned by the GroupReplica; one thread.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/env/task.h"
#include "core/namespace/store/schema.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class Repair;

class UnreadableFilesTerm {
 protected:
  struct Place {
    InodeId directory;
    std::string name;
  };
  std::set<BlockId> blocks_;  // the blocks that `paths_` was computed for
  std::vector<std::string> paths_;
  Instant next_scan_{};
  std::map<InodeId, Place> places_;  // parent and name of the files and their ancestors
};

class UnreadableFiles final : public LeaderLoopWith<UnreadableFilesTerm> {
 public:
  static constexpr size_t kFilesMax = 20;

  UnreadableFiles(Env& env, MetadataGroup& group, const Repair& repair)
      : LeaderLoopWith(env, group), repair_(repair) {}

  void note_blocks_of_all_groups(std::set<BlockId> blocks) { of_all_groups_ = std::move(blocks); }
  // The paths of unreadable files, sorted. May be some seconds out of date.
  const std::vector<std::string>& paths() const { return paths_; }

 private:
  using Visit = std::function<void(const metadata::key::Parsed&, std::string_view row)>;

  using DamagePredicate = std::function<bool(const metadata::FileRow&)>;
  // The rows that need a lost block. `remembered` has the parent and name of files that store them.
  struct DamagedRows {
    std::set<InodeId> files;
    std::set<InodeId> spans;
    std::map<InodeId, Place> remembered;
  };

  Task<> turn(Term term) override;
  Duration pause() const override { return 500ms; }
  Task<> find(Term term, std::set<BlockId> blocks);
  Task<> find_harmed(Term term, DamagePredicate harms, DamagedRows& found);
  Task<> scan(Term term, Visit visit);
  Task<> find_places(Term term, metadata::EntryKind kind, std::set<InodeId> wanted);
  std::string path_of(InodeId file) const;

  const Repair& repair_;
  std::set<BlockId> of_all_groups_;
};

}  // namespace dogfs::nodes
