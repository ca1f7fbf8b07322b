#pragma once
// A backup workload that saves one tree with every kind of file, races prunes against the backups,
// and keeps a standby copy of the tree up to date by restores. README.md lists the oracles.

#include <memory>
#include <string>

#include "sim/run/workloads/backup/backup_site.h"

namespace dogfs::sim {

// Creates the workload. It uses only top-level directories whose paths begin with `top`.
std::unique_ptr<BackupRounds> standby_rounds(BackupSite& site, std::string top, bool versioned);

}  // namespace dogfs::sim
