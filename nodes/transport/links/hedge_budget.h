#pragma once
// HedgeBudget: limits hedged (duplicate) reads to a share of the bytes read, plus a small reserve.
// A hedge that wins is refunded. Pure; owned by a ServerHealth.

#include <algorithm>
#include <cstdint>

#include "core/base/limits.h"

namespace dogfs::nodes {

class HedgeBudget {
 public:
  void earn(uint64_t bytes_read) { refund(bytes_read / kReadBytesPerHedged); }
  void refund(uint64_t bytes) { bytes_ = std::min(bytes_ + bytes, kSavedBytesMax); }
  // Pays for a hedged read, or returns false. Only a `promising` hedge may use the reserve.
  bool spend(uint64_t bytes, bool promising) {
    if (bytes_ < bytes + (promising ? 0 : kReserveBytes)) return false;
    bytes_ -= bytes;
    return true;
  }

 private:
  static constexpr uint64_t kReadBytesPerHedged = 40;
  static constexpr uint64_t kReserveBytes = 8 * limits::kMiB;
  static constexpr uint64_t kSavedBytesMax = 2 * kReserveBytes;

  uint64_t bytes_ = kReserveBytes;
};

}  // namespace dogfs::nodes
