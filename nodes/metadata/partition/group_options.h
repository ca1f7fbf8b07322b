#pragma once
// When groups split and move automatically. Plain values of a server's configuration; the values of
// the root group's leader apply.

#include <cstdint>
#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace dogfs::nodes {

struct GroupOptions {
  uint64_t stripe_names = 100'000;  // a split spreads a directory this large over groups
  // A group with this many rows splits automatically. More rows make a split's pause longer.
  uint64_t split_rows = 1'000'000;
  uint64_t split_load = 20'000;  // requests a second at which a group splits automatically
  // With `auto on`, a server that is unresponsive for this long is replaced in its groups.
  Duration replace_after = std::chrono::minutes(10);
  // Overrides the machine that a server's address implies. A simulated host runs only one server.
  std::map<NodeId, std::string> machines;
  // A replica whose group has moved away hibernates (leaves memory) after its leader has been
  // unresponsive for this long.
  Duration hibernate_after = std::chrono::seconds(10);
  // From this many chunk servers on, keep-alives are spread over all metadata servers.
  uint32_t gather_pulses_from = 32;
};

}  // namespace dogfs::nodes
