#pragma once
// The traffic on the loopback device so far, as the kernel counts it. For benchmarks of an idle
// cluster.

namespace dogfs::tool {

// Counts the traffic of all processes of this machine, including TCP and IP headers.
struct LoopbackTraffic {
  double bytes = 0;
  double packets = 0;
};

LoopbackTraffic loopback_traffic();

}  // namespace dogfs::tool
