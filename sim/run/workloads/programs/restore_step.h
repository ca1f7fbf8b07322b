#pragma once
// The step of a generated program that restores a snapshot or a backup. It draws the paths and the
// options, repeats an interrupted restore, and checks the tree, the dry run and the undo snapshot.

#include <functional>
#include <string>
#include <vector>

#include "nodes/client/procedures/restoring/restore_report.h"
#include "sim/run/workloads/programs/program.h"

namespace dogfs::sim {

struct DrawnRestore : RestoreRequest {
  bool dry_run = false;
  bool force = true;
  bool allow_public = true;
  bool saves_target = false;
  bool loses_store = false;  // a backup's store denies access once the comparison has ended
  procedures::RestoreReport report = {};
};

struct RestoreSource {
  std::string name;
  std::string path;  // the saved directory
  ProgramTree tree;
  bool is_backup = false;
  std::function<ProgramCall(DrawnRestore)> restore;
};

// Restores from a snapshot, and returns the gravest failure.
ProgramCall restore_snapshot(nodes::Client& client, metadata::TreeSnapshot snapshot,
                             DrawnRestore drawn);
// Restores any part of the source to any path.
Task<> restore_anywhere(Program& program, RestoreSource source);
// Restores all of the source to a new path, and removes the copy.
Task<> restore_whole(Program& program, RestoreSource source);
// Mirrors each backup to the same new path, as a standby is kept, and removes the copy.
Task<> mirror_in_turn(Program& program, std::vector<RestoreSource> backups);

// Needs Program::backups. Not for a program that is alone, whose count of space knows no versions.
std::unique_ptr<StepFamily> bucket_steps(Program& program, uint64_t weight);

}  // namespace dogfs::sim
