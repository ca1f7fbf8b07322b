#include "nodes/client/procedures/mounts.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "core/namespace/api/slots.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

// Lists the leases of one metadata group, and returns the first slot of the next group.
Task<Result<uint32_t>> scan_group_leases(nodes::Session& session, uint32_t slot,
                                         LeaseScan& survey) {
  for (metadata::LeasesQuery query{.first_slot = slot};;) {
    CO_TRY(answer, co_await session.query_for<metadata::LeaseListing>(query));
    const metadata::LeaseListing& page = answer.value;
    survey.mounts.insert(survey.mounts.end(), page.mounts.begin(), page.mounts.end());
    survey.leases.insert(survey.leases.end(), page.leases.begin(), page.leases.end());
    for (const metadata::ListedLeaseHolder& holder : page.holders)
      survey.leased_directories[holder.mount] += holder.directories;
    if (!page.mounts.empty()) query.after_mount = page.mounts.back().session;
    if (!page.leases.empty()) query.after = page.leases.back().lease;
    if (!page.more) co_return std::max(slot, page.last_slot) + 1;
  }
}

uint32_t first_slot_after(const nodes::Routes& routes, uint32_t slot) {
  for (const GroupId group : routes.groups())
    if (group.value > slot) return group.value;
  return metadata::kSlots;
}

}  // namespace

Task<Result<LeaseScan>> scan_leases(nodes::Client& client) {
  nodes::Session& session = client.put_parts().session;
  LeaseScan survey;
  for (uint32_t slot = 0; slot < metadata::kSlots;) {
    const auto next = co_await scan_group_leases(session, slot, survey);
    if (!next && slot == 0) co_return fail(next.error());
    if (next)
      survey.groups.push_back(slot);
    else
      survey.gap =
          next.error().in(fmt::format("the leases of metadata group {} are unknown", slot));
    slot = next ? *next : first_slot_after(session.calls().routes(), slot);
  }
  std::set<ClientId> listed;
  for (const metadata::ListedMount& mount : survey.mounts) listed.insert(mount.session);
  for (const metadata::ListedLease& lease : survey.leases)
    if (lease.kind == metadata::LeaseKind::kClaim && listed.insert(lease.session).second)
      survey.mounts.push_back({.session = lease.session, .heard = lease.since});
  co_return survey;
}

Result<ClientId> parse_mount_id(std::string_view text) {
  uint64_t number = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (read.ec == std::errc() && read.ptr == end) return ClientId(number);
  return fail(Code::kInvalid, "'{}' is not a mount; give a number that dogfs admin mounts lists",
              text);
}

Task<Result<uint64_t>> evict_mount(nodes::Client& client, ClientId mount) {
  nodes::Session& session = client.put_parts().session;
  CO_TRY(before, co_await scan_leases(client));
  if (std::ranges::count(before.mounts, mount, &metadata::ListedMount::session) == 0)
    co_return fail(Code::kNotFound, "there is no mount {}; see: dogfs admin mounts", mount.value);
  for (const uint32_t slot : before.groups)
    CO_TRY_VOID(co_await session.execute(metadata::EvictMount{mount, slot}));
  // List again: the mount may have taken more leases before the eviction took effect.
  CO_TRY(after, co_await scan_leases(client));
  uint64_t locks = 0;
  for (const metadata::ListedLease& lease : after.leases) {
    if (lease.session != mount || lease.kind != metadata::LeaseKind::kClaim) continue;
    CO_TRY_VOID(co_await session.execute(metadata::RevokeClaim{lease.lease}));
    locks += lease.lock_count;
  }
  if (const auto& gap = before.gap ? before.gap : after.gap)
    co_return fail(gap->in("the mount is evicted only in part, so evict it again later"));
  co_return locks;
}

}  // namespace dogfs::procedures
