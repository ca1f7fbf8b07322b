#include "core/placement/class_choice.h"

namespace dogfs::placement {

Policy in_class_of(const ClusterMap& map, const Policy& wanted, const Policy& other) {
  if (wanted.device_class() == other.device_class()) return wanted;
  const Policy mixed = wanted.with_class(other.device_class());
  if (map.registered(mixed.device_class()) >= mixed.width()) return mixed;
  return other.is_weaker_than(wanted) ? wanted : other;
}

}  // namespace dogfs::placement
