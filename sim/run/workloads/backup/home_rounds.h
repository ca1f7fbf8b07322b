#pragma once
// A backup workload that keeps the backups of several nested directories in one store, repairs and
// searches that store, and restores into the changed tree. README.md lists the oracles.

#include <memory>
#include <string>

#include "sim/run/workloads/backup/backup_site.h"

namespace dogfs::sim {

// Creates the workload. It uses only top-level directories whose paths begin with `top`.
std::unique_ptr<BackupRounds> home_rounds(BackupSite& site, std::string top);

}  // namespace dogfs::sim
