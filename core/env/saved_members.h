#pragma once
// SavedMembers: the metadata servers that a program has learned of in earlier runs, and a callback
// that saves the current list. A plain value, which a program hands to its client.

#include <functional>
#include <vector>

#include "core/base/ids.h"
#include "core/env/network.h"

namespace dogfs {

struct SavedMembers {
  ClusterId cluster{};
  // These servers are tried only after the servers that the program was configured with.
  std::vector<Address> servers{};
  // Called on the client's thread when the members of `cluster` have changed. May be empty.
  std::function<void(const std::vector<Address>& members)> save{};
};

}  // namespace dogfs
