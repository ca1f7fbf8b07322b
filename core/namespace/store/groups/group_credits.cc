#include "core/namespace/store/groups/group_credits.h"

#include "core/namespace/store/groups/packing.h"

namespace dogfs::metadata {
namespace {

QuotaCredit quota_limited_part(const QuotaCredit& growth, const Quota& quota) {
  return {quota.bytes ? growth.bytes : 0, quota.entries ? growth.entries : 0};
}

}  // namespace

QuotaCredit group_credit(const Tables& tables, GroupId group, InodeId directory) {
  const auto bytes = tables.store().guarded_find(key::credit(group, directory));
  return bytes ? *unpack<QuotaCredit>(*bytes) : QuotaCredit();
}

void put_credit(Tables& tables, GroupId group, InodeId directory, const QuotaCredit& credit) {
  if (credit == group_credit(tables, group, directory)) return;
  tables.store().put_row(key::credit(group, directory),
                         credit == QuotaCredit() ? std::nullopt : std::optional(pack(credit)));
}

bool has_credit(const Tables& tables, InodeId directory, const QuotaCredit& growth) {
  if (!tables.unguarded().lends(directory)) return false;
  const QuotaCredit needed =
      quota_limited_part(growth, tables.unguarded().usage().quotas().at(directory));
  if (needed == QuotaCredit()) return true;
  const QuotaCredit left = group_credit(tables, tables.local().slots().group(), directory);
  return needed.bytes <= left.bytes && needed.entries <= left.entries;
}

bool spend_credit(Tables& tables, InodeId directory, const QuotaCredit& growth) {
  if (!has_credit(tables, directory, growth)) return false;
  const QuotaCredit spent =
      quota_limited_part(growth, tables.unguarded().usage().quotas().at(directory));
  if (spent == QuotaCredit()) return true;
  const QuotaCredit left = group_credit(tables, tables.local().slots().group(), directory);
  put_credit(tables, tables.local().slots().group(), directory,
             {left.bytes - spent.bytes, left.entries - spent.entries});
  return true;
}

}  // namespace dogfs::metadata
