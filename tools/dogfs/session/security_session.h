#pragma once
// Code shared by the commands that ask a cluster about its security: a SecurityAdmin whose
// connections last as long as the request, and saving the resulting profile.

#include <functional>

#include "nodes/client/security_admin.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {

using SecurityBody = std::function<Task<Result<void>>(Env&, nodes::SecurityAdmin&)>;

// Runs `body` with a SecurityAdmin that uses the Env's credentials.
Task<Result<void>> with_security_admin(Env& env, nodes::ClientOptions options, SecurityBody body);
// Runs `body` with these credentials, and blocks. An interrupting signal gives kUnavailable.
Result<void> ask_security(const ClusterTarget& target, std::shared_ptr<trust::Trust> trust,
                          const SecurityBody& body);
Result<nodes::SecurityReport> security_report(const ClusterTarget& target,
                                              std::shared_ptr<trust::Trust> trust);

// Waits until a new cluster has elected a leader, and the leader has its certificate authority.
Task<Result<trust::State>> wait_for_authority(Env& env, nodes::SecurityAdmin& admin);

// A Trust that accepts any server, for the one call that hands a cluster its secrets.
std::shared_ptr<trust::Trust> first_contact();

// Writes the profile as the user's login for its cluster, and returns the path.
Result<std::filesystem::path> save_login(const Profile& profile);

}  // namespace dogfs::tool
