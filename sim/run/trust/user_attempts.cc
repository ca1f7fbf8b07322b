#include "sim/run/trust/intruder.h"

namespace dogfs::sim {

std::vector<Attempt> user_attempts() { return {}; }

}  // namespace dogfs::sim
