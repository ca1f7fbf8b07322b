#pragma once
// The oracle of slowdowns: a transfer beside slow chunk servers takes at most three times as long
// as the same transfer with the same servers dead. Both times are measured, none is computed.

#include "sim/check/violation.h"
#include "sim/check/wire.h"

namespace dogfs::sim {

// `slow.what` describes the transfer and the slowdown. Both transfers must succeed.
void check_slowdown(const WireRecord& slow, const WireRecord& dead, Violations& violations);

}  // namespace dogfs::sim
