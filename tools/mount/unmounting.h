#pragma once
// unmount(): removes a mount, and waits until its last changes are committed. It never waits
// without a limit, whatever the cluster and the mount's processes do.

#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

// `force`: also a mount that is in use; its users get errors. kNotFound: DogFS is not mounted
// there. kPrecondition: it is in use. kUnknown: it is unmounted, and changes may have been lost.
Result<void> unmount(const std::filesystem::path& directory, bool force);

}  // namespace dogfs::tool
