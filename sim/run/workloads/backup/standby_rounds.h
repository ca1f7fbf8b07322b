#pragma once
// The rounds of an administrator who backs up one tree with every kind of file, while prunes race
// the backups, and who keeps a mirror of the tree. README.md lists the oracles.

#include <memory>
#include <string>

#include "sim/run/workloads/backup/backup_site.h"

namespace dogfs::sim {

// Uses only top-level directories whose paths begin with `top`.
std::unique_ptr<BackupRounds> standby_rounds(BackupSite& site, std::string top, bool versioned);

}  // namespace dogfs::sim
