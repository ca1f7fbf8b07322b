#pragma once
// Code shared by the commands that change a cluster's security: their options, the plan that they
// print first, and waiting until every server has followed.

#include <filesystem>
#include <functional>
#include <string>

#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/context.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/session/security_session.h"

namespace dogfs::tool {

// Registers the users' S3 access keys for use by native clients, and returns notes to print. The
// gateway's code supplies this function.
using PublishUsers = Task<Result<std::vector<std::string>>> (*)(Context, RootKey::KeyPair root);
// A blocking check from the gateway's code. kDenied if the key in `file` is not the cluster's.
using CheckRootKey = Result<void> (*)(const ClusterTarget&, const RootKey&,
                                      const std::string& file);

struct SecurityRequest {
  std::string cluster;
  std::string name;  // a server, a token or a file, depending on the command
  std::string root_key;
  std::string recovery_file;
  std::string role;
  std::string lifetime = "1h";
  bool new_root_key = false;
  bool no_wait = false;
  nodes::SecurityStep step;
  PublishUsers publish = nullptr;
  CheckRootKey check = nullptr;
};

// All referenced objects outlive the command's task.
struct SecuritySession {
  Context context;
  nodes::SecurityAdmin& admin;
  const SecurityRequest& request;
  const ClusterTarget& target;
  const std::optional<Profile>& profile;
};
using SecurityPerform = Task<Result<void>> (*)(SecuritySession);

struct SecurityCommand {
  Command command;
  std::shared_ptr<SecurityRequest> request;
  // Adds --dry-run, --force and --no-wait.
  SecurityCommand& with_plan();
};
// Runs `perform` with the user's profile.
SecurityCommand add_security_command(CLI::App& parent, Output& output, const std::string& name,
                                     const std::string& what, SecurityPerform perform);
// Runs a security command to completion, and prints any error to `output`.
void run_security(Output& output, const SecurityRequest& request, const ClusterTarget& target,
                  const std::optional<Profile>& profile, SecurityPerform perform);

void print_plan(Output& output, const nodes::SecurityPlan& plan, bool dry_run);
using SecurityChange = std::function<Task<Result<nodes::SecurityPlan>>(nodes::SecurityStep)>;
// Prints the plan. kPrecondition when it locks somebody out, without --force.
Task<Result<void>> show_security_plan(Output& output, nodes::SecurityStep step,
                                      SecurityChange change);
// Prints the plan, makes the change, and calls wait_until_followed().
Task<Result<void>> plan_and_change(SecuritySession session, SecurityChange change);
// Waits until every server holds the new state, unless `no_wait`; then prints "done". kUnavailable.
Task<Result<void>> wait_until_followed(Env& env, nodes::SecurityAdmin& admin, Output& output,
                                       bool no_wait);

// Publishes the users' keys if the session has the root key, and else says that it cannot.
Task<Result<void>> publish_users(SecuritySession session);
bool is_root_key(const trust::State& state, const std::optional<Profile>& profile);

}  // namespace dogfs::tool
