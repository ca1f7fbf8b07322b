#include "core/namespace/store/groups/group_credits.h"

#include "core/base/mutation.h"
#include "core/namespace/store/groups/packing.h"

namespace dogfs::metadata {
namespace {

Credit limited_part(const Credit& growth, const Quota& quota) {
  return {quota.bytes ? growth.bytes : 0, quota.entries ? growth.entries : 0};
}

}  // namespace

Credit group_credit(const Tables& tables, GroupId group, InodeId directory) {
  const auto bytes = tables.store().guarded_find(key::credit(group, directory));
  return bytes ? *unpack<Credit>(*bytes) : Credit();
}

void put_credit(Tables& tables, GroupId group, InodeId directory, const Credit& credit) {
  if (credit == group_credit(tables, group, directory)) return;
  tables.store().put_row(key::credit(group, directory),
                         credit == Credit() ? std::nullopt : std::optional(pack(credit)));
}

bool has_credit(const Tables& tables, InodeId directory, const Credit& growth) {
  if (!tables.unguarded().lends(directory)) return false;
  const Credit needed = limited_part(growth, tables.unguarded().usage().quotas().at(directory));
  if (needed == Credit()) return true;
  const Credit left = group_credit(tables, tables.local().slots().group(), directory);
  return needed.bytes <= left.bytes && needed.entries <= left.entries;
}

bool spend_credit(Tables& tables, InodeId directory, const Credit& growth) {
  if (!has_credit(tables, directory, growth)) return false;
  const Credit spent = limited_part(growth, tables.unguarded().usage().quotas().at(directory));
  if (spent == Credit() || MUTANT("M403", "a group uses its credit again and again")) return true;
  const Credit left = group_credit(tables, tables.local().slots().group(), directory);
  put_credit(tables, tables.local().slots().group(), directory,
             {left.bytes - spent.bytes, left.entries - spent.entries});
  return true;
}

}  // namespace dogfs::metadata
