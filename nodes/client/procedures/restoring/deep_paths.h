#pragma once
// DeepPaths: lets a restore change entries whose paths exceed the limits. For one step, it moves a
// directory of the path up into a holder directory `.dogfs-deep-N`, and then back. The holder
// records the origin, so the next restore moves back what an interrupted step has left.
//
// Holders are made in the path's *anchor*: its first directory beyond half of the limits. Below an
// anchor, the caller must take one step at a time, inside visit(). Owned by a restore.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/run_concurrently.h"
#include "nodes/client/client.h"

namespace dogfs::procedures {

class DeepPaths {
 public:
  // `top` is the restore's target.
  DeepPaths(Env& env, nodes::Client& client, std::string top, bool dry_run);

  static bool is_below_anchor(std::string_view path);

  // Runs `walk` for a directory. Subtrees near the path limits are walked one at a time.
  Task<Result<void>> visit(std::string directory, std::function<Task<Result<void>>()> walk);

  // reach() moves directories up until `paths` are within the path limits, calls `step` with the
  // shortened paths, and moves the directories back. The first path is the entry that `step`
  // changes.
  using Paths = std::vector<std::string>;
  using Step = std::function<Task<Result<void>>(const Paths&)>;
  Task<Result<void>> reach(Paths paths, Step step);

  // The number of temporary directory moves so far. Each changes the times of its parent
  // directories.
  uint64_t moves() const { return moves_; }

 private:
  Task<Result<void>> shorten(Paths& paths, Paths& anchors);
  Task<Result<void>> move_back(std::string anchor, size_t number = 0);

  nodes::Client& client_;
  const std::string top_;
  const bool dry_run_;
  ByteBudget turn_;  // used as a mutex: one deep subtree is worked on at a time
  uint64_t moves_ = 0;
};

}  // namespace dogfs::procedures
