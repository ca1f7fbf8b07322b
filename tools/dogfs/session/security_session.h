#pragma once
// What commands share that ask a cluster about its security: a SecurityAdmin whose connections
// last as long as the question, and keeping the profile that comes of it.

#include <functional>

#include "nodes/client/security_admin.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {

using SecurityBody = std::function<Task<Result<void>>(Env&, nodes::SecurityAdmin&)>;

// With the trust of the Env.
Task<Result<void>> with_security_admin(Env& env, nodes::ClientOptions options, SecurityBody body);
// Blocks. kUnavailable also when a signal ended it.
Result<void> ask_security(const ClusterTarget& target, std::shared_ptr<trust::Trust> trust,
                          const SecurityBody& body);
Result<nodes::SecurityReport> security_report(const ClusterTarget& target,
                                              std::shared_ptr<trust::Trust> trust);

// A new cluster needs a moment until it has a leader, and that its authority.
Task<Result<trust::State>> wait_for_authority(Env& env, nodes::SecurityAdmin& admin);

// For the one call that hands a cluster its secrets.
std::shared_ptr<trust::Trust> first_contact();

// Writes the profile as the user's login for its cluster, and returns the path.
Result<std::filesystem::path> save_login(const Profile& profile);

}  // namespace dogfs::tool
