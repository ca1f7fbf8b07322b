// This function has its own file, so that a test can replace it to imitate an earlier build.
#include "core/namespace/api/cluster_version.h"

namespace dogfs::metadata {

uint32_t newest_cluster_version() { return kLatestClusterVersion; }

}  // namespace dogfs::metadata
