#pragma once
// LinkFaults: the faults under way that make links slow, lossy or narrow, or let them change bytes.
// Where several meet on one link, the worst of each kind holds, and every limit of bandwidth. Owned
// by the injector.

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "sim/run/scenario/scenario.h"
#include "sim/world/link_trouble.h"

namespace dogfs::sim {

class Host;
class World;

class LinkFaults {
 public:
  explicit LinkFaults(World& world) : world_(world) {}

  // On the links between `host` and `peers`. The result ends the fault; it is empty if there is no
  // such link.
  std::function<void()> begin(const Fault& fault, Host& host, std::vector<Host*> peers);

 private:
  using Way = std::pair<const Host*, const Host*>;  // from, to
  struct Active {
    FaultKind kind;
    uint64_t amount;
    std::map<Way, std::shared_ptr<Bottleneck>> ways;
  };

  void apply(const Way& way);

  World& world_;
  std::list<Active> active_;
};

}  // namespace dogfs::sim
