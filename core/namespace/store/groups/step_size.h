#pragma once
// The size limit for a step of the leader's background work that runs as a transaction. The rows
// that it reads, and its writes to each metadata group, must fit a log entry, or the step would be
// refused for ever.

#include "core/base/limits.h"

namespace dogfs::metadata {

inline constexpr size_t kTransactionStepBytes = limits::kProposalBytesMax / 4;
// The estimated overhead of a file or directory in a transaction: keys, locks and block rows.
inline constexpr size_t kTransactionRowBytes = 8 * limits::kKiB;

}  // namespace dogfs::metadata
