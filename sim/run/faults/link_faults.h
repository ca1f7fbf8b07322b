#pragma once
// LinkFaults: the active faults that add latency, lose packets, limit bandwidth or corrupt bytes.
// If several affect one link, the worst of each kind applies, and so does every bandwidth limit.
// Owned by the injector.

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "sim/run/scenario/scenario.h"
#include "sim/world/link_impairment.h"

namespace dogfs::sim {

class Host;
class World;

class LinkFaults {
 public:
  explicit LinkFaults(World& world) : world_(world) {}

  // Applies the fault to the links between `host` and `peers`. Returns a function that ends the
  // fault, or an empty function if there is no such link.
  std::function<void()> begin(const Fault& fault, Host& host, std::vector<Host*> peers);

 private:
  using DirectedLink =
      std::pair<const Host*, const Host*>;  // one direction of a link: sender, receiver
  struct Active {
    FaultKind kind;
    uint64_t amount;
    std::map<DirectedLink, std::shared_ptr<Bottleneck>> ways;
  };

  void apply(const DirectedLink& way);

  World& world_;
  std::list<Active> active_;
};

}  // namespace dogfs::sim
