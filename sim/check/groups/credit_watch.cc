#include "sim/check/groups/credit_watch.h"

#include <algorithm>
#include <optional>

#include "core/namespace/store/groups/group_credits.h"

namespace dogfs::sim {
namespace {

Result<> check_quota_credits_of(const std::vector<const metadata::Tables*>& groups,
                                InodeId directory, const metadata::Quota& quota) {
  metadata::QuotaCredit lent;
  metadata::Use used;
  for (const metadata::Tables* group : groups) {
    const metadata::QuotaCredit credit =
        group_credit(*group, group->local().slots().group(), directory);
    lent = {lent.bytes + credit.bytes, lent.entries + credit.entries};
    used.bytes += group->local().usage().below(directory).bytes;
    used.entries += group->local().usage().below(directory).entries;
  }
  const auto exceeds = [](std::optional<uint64_t> most, uint64_t taken, uint64_t credit) {
    return most && credit > *most - std::min(*most, taken);
  };
  if (!exceeds(quota.bytes, used.bytes, lent.bytes) &&
      !exceeds(quota.entries, used.entries, lent.entries))
    return {};
  return fail(Code::kCorrupt,
              "directory {} holds {} bytes in {} entries, and its groups may add {} and {}: more "
              "than its quota",
              directory, used.bytes, used.entries, lent.bytes, lent.entries);
}

}  // namespace

Result<> check_quota_credits(const std::vector<const metadata::Tables*>& groups) {
  const auto is_locked = [](const metadata::Tables* group) {
    return !group->local().groups().locks().empty();
  };
  if (std::ranges::any_of(groups, is_locked)) return {};
  for (const metadata::Tables* group : groups)
    for (const auto& [directory, quota] : group->local().usage().quotas())
      if (group->local().lends(directory) && group->local().slots().contains(slot_of(directory)))
        TRY_VOID(check_quota_credits_of(groups, directory, quota));
  return {};
}

}  // namespace dogfs::sim
