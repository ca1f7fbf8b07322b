#include "sim/run/trust/intruder.h"

namespace dogfs::sim {

std::vector<Attempt> capability_attempts() { return {}; }

}  // namespace dogfs::sim
