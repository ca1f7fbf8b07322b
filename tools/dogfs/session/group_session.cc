#include "tools/dogfs/session/group_session.h"

#include "core/env/nursery.h"
#include "core/namespace/api/slots.h"

namespace dogfs::tool {
namespace {

Task<> keep_connections(Nursery& children, nodes::GroupAdmin& admin, GroupAdminBody body,
                        Result<void>& result) {
  children.spawn(admin.run());
  result = co_await body(admin);
}

}  // namespace

Task<Result<void>> with_group_admin(Env& env, nodes::ClientOptions options, GroupAdminBody body) {
  nodes::GroupAdmin admin(env, options.metadata, options.cluster,
                          std::make_shared<nodes::KnownMembers>(options.metadata, options.saved));
  Result<void> result;
  co_await nursery(
      env, [&](Nursery& children) { return keep_connections(children, admin, body, result); });
  co_return result;
}

Result<void> check_group_count(std::string_view option, uint64_t groups) {
  if (groups >= 1 && groups <= metadata::kGroupsMax) return {};
  return fail(Code::kInvalid, "{} {}: give 1 to {} groups", option, groups, metadata::kGroupsMax);
}

}  // namespace dogfs::tool
