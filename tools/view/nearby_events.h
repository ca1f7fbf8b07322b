#pragma once
// The events of a recording around one moment, as lines for a terminal. Pure.
// Messages are left out; the page of the run shows them.

#include <string>

#include "sim/record/recording.h"

namespace dogfs::tool {

// Lists the active faults, then the events before and after a line that marks the moment.
std::string events_near(const sim::Recording& recording, Instant moment);

}  // namespace dogfs::tool
