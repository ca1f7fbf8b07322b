#pragma once
// The kinds of leases. A lease is a file row in the state kUpload, which belongs to one client
// session. It ends by AbandonUpload, by the entry that takes its blocks, or by ExpireLease once its
// holder has stopped renewing it. Plain values; rules/tree/pins.h bounds each kind.

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/ids.h"

namespace dogfs::metadata {

enum class LeaseKind : uint8_t {
  kUpload = 0,  // blocks that a put or a mount is writing
  kPin = 1,     // keeps one version of a file for a reader
  kCopy = 2,    // holds the blocks that a multi-step copy has shared so far
  kClaim = 3,   // a file that a mount has open, with its locks
};
constexpr std::pair<LeaseKind, LeaseKind> choices(LeaseKind) {
  return {LeaseKind::kUpload, LeaseKind::kClaim};
}

inline constexpr std::array<std::string_view, 4> kLeaseKindNames{"upload", "pin", "copy", "claim"};
constexpr std::string_view lease_kind_name(LeaseKind kind) {
  return kLeaseKindNames[std::to_underlying(kind)];
}

// A lease's row encodes the lease kind in its epoch field. Uploads and pins both use epoch 1.
inline constexpr Epoch kCopyEpoch{2};
inline constexpr Epoch kClaimEpoch{3};

}  // namespace dogfs::metadata
