#pragma once
// The kernel's device of a mount: mounting gives it, and each worker gets a clone. When a clone is
// closed, the kernel fails the requests that were read from it. The mount lives on until the last
// descriptor is closed.

#include <array>
#include <cstddef>

#include "core/base/error.h"
#include "tools/mount/descriptor.h"
#include "tools/mount/mount_plan.h"

namespace dogfs::tool {

// The kernel's first request, which it sends once. Later workers take it from here, in memory that
// they share with the supervisor.
struct Handshake {
  std::array<char, 512> bytes;
  size_t size;
  // The beginning of the request that a worker has read last; a flush and a release fit whole.
  alignas(uint64_t) std::array<char, 64> last_request;
};

// Says why this user cannot mount on this machine, and what to do.
Result<void> check_fuse_device();

Result<Descriptor> mount_fuse_device(const MountPlan& plan);
// Reads of the clone never wait.
Result<Descriptor> clone_fuse_device(const Descriptor& device);

}  // namespace dogfs::tool
