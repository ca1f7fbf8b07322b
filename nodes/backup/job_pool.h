#pragma once
// Backups walk trees with the JobPool of restores. This header makes its names usable in the
// namespace of backups.

#include "nodes/client/procedures/job_pool.h"

namespace dogfs::backup {

using procedures::JobPool;
using procedures::ProgressObserver;

}  // namespace dogfs::backup
