#pragma once
// Fault-injection points between the reads of background work and its commit. The simulator stalls
// the work there, and lets clients change its subject. They work like those of core/env/hold_up.h.

#include <string_view>

#include "core/env/hold_up.h"

namespace dogfs::nodes {

inline constexpr std::string_view kProposalHeldUp = "a leader's loop is held up before it proposes";
inline constexpr std::string_view kRewriteHeldUp =
    "a rewrite or repair is held up before it commits";
inline constexpr std::string_view kSnapshotReaderHeldUp = "a reader of a snapshot is held up";

}  // namespace dogfs::nodes
