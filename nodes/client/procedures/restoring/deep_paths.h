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

  // Runs the walk of a directory. Only one anchor is walked at a time.
  Task<Result<void>> visit(std::string directory, std::function<Task<Result<void>>()> walk);

  // Calls `step` with valid paths of the same entries. The first path is the step's own.
  using Paths = std::vector<std::string>;
  using Step = std::function<Task<Result<void>>(const Paths&)>;
  Task<Result<void>> reach(Paths paths, Step step);

  // Each move changes the times of the directories on its path.
  uint64_t moves() const { return moves_; }

 private:
  Task<Result<void>> shorten(Paths& paths, Paths& anchors);
  Task<Result<void>> move_back(std::string anchor, size_t number = 0);

  nodes::Client& client_;
  const std::string top_;
  const bool dry_run_;
  ByteBudget turn_;  // a mutex
  uint64_t moves_ = 0;
};

}  // namespace dogfs::procedures
