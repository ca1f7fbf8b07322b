#pragma once
// KernelNames: the names that the kernel has for the nodes that it holds, expired names included.
// It follows the mount's replies, so it misses a name that the kernel drops while it keeps the
// node. The names are also in the Handover, and the next worker finds each node by its latest
// name. Owned by the FileSystem; one thread.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/mount/handover.h"

namespace dogfs::mount {

// A directory, and a name in its stored form.
using KernelName = std::pair<NodeNumber, std::string>;

class KernelNames {
 public:
  // Begins with the names of a crashed worker, which the kernel may use until `valid_until`.
  KernelNames(Handover& handover, Instant valid_until);

  void add(const KernelName& name, metadata::FileHandle file, Instant valid_until);
  void remove(const KernelName& name);
  void move(const KernelName& from, const KernelName& to);
  // Call it when the kernel no longer holds the node.
  void forget(NodeNumber node);

  // 0 if the kernel does not have the name.
  NodeNumber node_of(const KernelName& name) const;
  // The node's names that were still valid at `time`, each with its expiry.
  std::map<KernelName, Instant> names_of(NodeNumber node, Instant time) const;
  // Nothing if the node is not held, or if the Handover had no room for it.
  std::optional<NodeRecord> record_of(NodeNumber node) const;

 private:
  struct Target {
    NodeNumber node = 0;
    Instant valid_until;
    std::optional<uint32_t> slot = {};  // in Handover::older_names
  };
  using Targets = std::map<KernelName, Target>;
  struct Held {
    metadata::FileHandle file;
    std::optional<uint32_t> slot;
    std::vector<Targets::iterator> names;  // the oldest first
  };

  Handover& handover_;
  Targets targets_;
  std::map<NodeNumber, Held> held_;
};

}  // namespace dogfs::mount
