#include "core/placement/class_choice.h"

#include "core/placement/placement.h"

namespace dogfs::placement {

Policy in_class_of(const ClusterMap& map, const Policy& wanted, const Policy& other) {
  if (wanted.device_class() == other.device_class()) return wanted;
  const Policy mixed = wanted.with_class(other.device_class());
  if (check_fits(map, mixed)) return mixed;
  return other.is_weaker_than(wanted) ? wanted : other;
}

}  // namespace dogfs::placement
