#pragma once
// Runs a mount in the background, as a process of its own that outlives the command and its
// terminal. Call it while the program has one thread.

#include <filesystem>

#include "core/base/error.h"
#include "tools/mount/descriptor.h"
#include "tools/mount/mount_plan.h"

namespace dogfs::tool {

// The default path of a mount's log, in the user's state directory.
std::filesystem::path default_mount_log();
// Opens the log for appending, and creates its directory if needed.
Result<Descriptor> open_mount_log(const std::filesystem::path& path);

// Returns when the mount serves, or with the reason why it does not.
Result<void> mount_in_background(const MountPlan& plan, const Descriptor& log);

}  // namespace dogfs::tool
