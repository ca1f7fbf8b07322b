#include "core/namespace/api/posix/protection.h"

#include <algorithm>

namespace dogfs::metadata {

size_t Protection::bytes() const {
  constexpr size_t kFramingBytes = 12;
  size_t sum = 0;
  for (const PosixAcl* list : {&acl, &default_acl})
    for (const AclEntry& entry : list->entries) sum += kFramingBytes + entry.name.size();
  for (const auto& [name, value] : security)
    sum += kFramingBytes + name.size() + (value ? value->size() : 0);
  return sum;
}

const std::string* Protection::find_security(std::string_view name) const {
  const auto found = std::ranges::find(security, name, &SecurityAttribute::name);
  return found != security.end() && found->value ? &*found->value : nullptr;
}

void Protection::change_security(const SecurityAttribute& change) {
  auto place = std::ranges::lower_bound(security, change.name, {}, &SecurityAttribute::name);
  if (place != security.end() && place->name == change.name) place = security.erase(place);
  if (change.value) security.insert(place, change);
}

}  // namespace dogfs::metadata
