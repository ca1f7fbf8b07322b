#include "tools/dogfs/session/group_session.h"

#include "core/env/await_both.h"
#include "core/namespace/api/slots.h"

namespace dogfs::tool {

Task<Result<void>> with_group_admin(Env& env, nodes::ClientOptions options, GroupAdminBody body) {
  nodes::GroupAdmin admin(env, options.metadata, options.cluster,
                          std::make_shared<nodes::KnownMembers>(options.metadata, options.saved));
  co_return co_await with_background(env, admin.run(), body(admin));
}

Result<void> check_group_count(std::string_view option, uint64_t groups) {
  if (groups >= 1 && groups <= metadata::kGroupsMax) return {};
  return fail(Code::kInvalid, "{} {}: give 1 to {} groups", option, groups, metadata::kGroupsMax);
}

}  // namespace dogfs::tool
