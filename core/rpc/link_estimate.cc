#include "core/rpc/link_estimate.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::rpc {

Duration stall_allowance(uint64_t rate) {
  constexpr uint64_t kStalledBytesMax = 256 * limits::kKiB;
  if (rate == 0) return {};
  return std::min<Duration>(1ms * static_cast<int64_t>(1000 * kStalledBytesMax / rate),
                            waits::kStall);
}

}  // namespace dogfs::rpc
