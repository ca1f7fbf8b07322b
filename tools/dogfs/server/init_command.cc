#include "tools/dogfs/server/init_command.h"

#include <memory>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/outcome.h"
#include "core/env/await_both.h"
#include "core/placement/policy.h"
#include "nodes/client/group_admin.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/server/secure_init.h"
#include "tools/dogfs/server/server_flags.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/security_session.h"

namespace dogfs::tool {
namespace {

constexpr Duration kStartsLimit = std::chrono::seconds(5);
constexpr Duration kLeadsLimit = std::chrono::seconds(20);
constexpr Duration kLookEvery = std::chrono::milliseconds(100);

struct BootstrapPlan {
  Address address;
  std::string policy;
  ClusterId cluster;
  std::string foundation;  // the encoded bootstrap secrets; empty for an unsecured cluster
  bool may_be_created = false;
};

Result<BootstrapPlan> parse(const std::string& address, const std::string& policy,
                            const std::string& cluster) {
  BootstrapPlan founding{.address = {}, .policy = policy, .cluster = {}};
  TRY(server, Address::parse(address));
  founding.address = server;
  if (!policy.empty()) TRY_VOID(placement::Policy::parse(policy));
  if (!cluster.empty()) {
    TRY(id, parse_cluster_id(cluster));
    founding.cluster = id;
  }
  return founding;
}

// Asks the server to bootstrap a cluster. Retries for a while, since it may still be starting.
Task<Result<std::vector<std::string>>> begin(Env& env, nodes::GroupAdmin& admin,
                                             BootstrapPlan founding) {
  const Instant end = env.now() + kStartsLimit;
  for (;;) {
    auto plan = co_await admin.found(founding.policy, founding.cluster, founding.foundation);
    if (plan || !is_transient_refusal(plan.error())) co_return plan;
    if (env.now() >= end)
      co_return fail(Code::kUnavailable,
                     "no metadata server answers at {}: start it there, with --join ({})",
                     founding.address.to_string(), plan.error().message);
    co_await env.sleep(kLookEvery);
  }
}

// Bootstraps the cluster. For an unsecured cluster, it also waits for a leader.
Task<Result<void>> found(Env& env, nodes::GroupAdmin& admin, Output& output,
                         BootstrapPlan& founding) {
  const auto plan = co_await begin(env, admin, founding);
  founding.may_be_created = plan || may_be_applied(plan.error());
  if (!plan) co_return fail(plan.error());
  output.object({{"plan", *plan}});
  for (const auto& line : *plan) output.line(line);
  if (!founding.foundation.empty()) co_return Result<void>();  // further queries need the root key
  const Instant end = env.now() + kLeadsLimit;
  while (env.now() < end) {
    if (co_await admin.view()) co_return Result<void>();
    co_await env.sleep(kLookEvery);
  }
  co_return fail(Code::kUnavailable,
                 "the cluster was created, but has no leader yet; see the log of {}",
                 founding.address.to_string());
}

Task<Result<void>> init(Env& env, Output& output, BootstrapPlan& founding) {
  nodes::GroupAdmin admin(env, {founding.address}, {});
  co_return co_await with_background(env, admin.run(), found(env, admin, output, founding));
}

struct InitRequest {
  std::string address, policy, cluster;
  bool secure = false;
  SecureInitOptions options;
};

// Creates the cluster. Ignores any saved login for this address, which an earlier cluster left.
Result<void> create_cluster(Output& output, const InitRequest& request) {
  TRY(founding, parse(request.address, request.policy, request.cluster));
  const ClusterTarget target{.metadata = {founding.address}, .local = {}};
  const ClientBody body = [&](Env& env, nodes::Client&) { return init(env, output, founding); };
  if (!request.secure) {
    if (!request.options.recovery_file.empty() || !request.options.root_key.empty())
      return fail(Code::kInvalid, "--recovery-file and --root-key go with --secure");
    run_command(output, target, std::nullopt, body);
    return {};
  }
  TRY(secure, SecureInit::prepare(request.options, founding.cluster));
  founding.cluster = secure.recovery().cluster;
  founding.foundation = secure.recovery().foundation.encode();
  int signal = 0;
  const auto created = run_with_trust(first_contact(), target.client_options(), body, &signal);
  if (signal != 0 || (!created && founding.may_be_created))
    return fail(Code::kUnknown,
                "the cluster may have been created; repeat the command with --cluster-id {:016x}",
                founding.cluster.value);
  // A refusal is fine if an earlier attempt created this cluster, which then accepts the root key.
  if (!created && !secure.is_cluster_at(target)) {
    secure.withdraw();
    return created;
  }
  return secure.finish(output, target, request.policy);
}

}  // namespace

void add_init_command(CLI::App& admin, Output& output) {
  CLI::App& command = *admin.add_subcommand(
      "init", "Create a new cluster on a metadata server that was started with --join");
  const auto request = std::make_shared<InitRequest>();
  output.add_json_option(command);
  command.add_option("ADDRESS", request->address, "host:port of one of the metadata servers")
      ->required();
  command.add_option(
      "--policy", request->policy,
      "Storage policy of the cluster: rs-k-m or rep-N [default: the server's --policy]");
  command.add_option("--cluster-id", request->cluster,
                     "Id of a lost cluster, whose export the new cluster will import");
  command.add_flag("--secure", request->secure, "The cluster uses TLS and requires authentication");
  command.add_option("--recovery-file", request->options.recovery_file,
                     "With --secure: new file for the cluster's keys. With --cluster-id: the "
                     "recovery file of the lost cluster [default: dogfs-recovery.json]");
  command.add_option("--root-key", request->options.root_key,
                     "With --secure: file with the root key, which gateways also need; created if "
                     "it is missing [default: dogfs-root-key.json]");
  command.callback(command_callback(output, request, create_cluster));
}

}  // namespace dogfs::tool
