#pragma once
// The rounds of an administrator who keeps the backups of several nested directories in one store,
// repairs and searches that store, and restores into the changed tree. README.md lists the oracles.

#include <memory>
#include <string>

#include "sim/run/workloads/backup/backup_site.h"

namespace dogfs::sim {

// Uses only top-level directories whose paths begin with `top`.
std::unique_ptr<BackupRounds> home_rounds(BackupSite& site, std::string top);

}  // namespace dogfs::sim
