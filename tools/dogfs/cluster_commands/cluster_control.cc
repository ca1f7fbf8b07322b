#include "tools/dogfs/cluster_commands/cluster_control.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <set>
#include <thread>

#include <fmt/ranges.h>

#include "core/env/await_both.h"
#include "core/env/env.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cluster_commands/cluster_faults.h"
#include "tools/dogfs/cluster_commands/cluster_joining.h"
#include "tools/dogfs/cluster_commands/cluster_log.h"
#include "tools/dogfs/cluster_commands/cluster_tokens.h"
#include "tools/dogfs/cluster_commands/cluster_view.h"
#include "tools/dogfs/local_cluster/directory_lock.h"
#include "tools/dogfs/local_cluster/local_gateway.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/dogfs/local_cluster/port.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/session/security_session.h"

namespace dogfs::tool {
namespace {

constexpr Duration kListenLimit = 20s;
constexpr Duration kWholeLimit = 40s;
constexpr Duration kJoinLimit = 20s;
constexpr Duration kStopLimit = 10s;
constexpr Duration kLook = 20ms;

std::string log_of(const LocalCluster& cluster, const LocalNode& node) {
  return (cluster.directory() / node.name / "server.log").string();
}

// In its own words, if it had time for them.
std::unexpected<Error> ended(const LocalCluster& cluster, const LocalNode& node) {
  const ServerProcess process = cluster.process(node);
  if (const auto reason = exit_reason(process))
    return fail(reason->code, "{} ended: {}; its log: {}", node.name, reason->message,
                log_of(cluster, node));
  return fail(Code::kIo, "{} ended; the end of {}:\n{}", node.name, log_of(cluster, node),
              process.log_tail());
}

Result<void> start_process(LocalCluster& cluster, const LocalNode& node, bool replace_lost) {
  if (!cluster.process(node).running()) TRY_VOID(wait_until_vacated(node.name, node.address));
  return cluster.start(node, replace_lost);
}

Result<void> wait_until_listening(const LocalCluster& cluster, const LocalNode& node) {
  for (Duration waited{}; waited < kListenLimit; waited += kLook) {
    if (!cluster.process(node).running()) return ended(cluster, node);
    if (port_answers(node.address.port)) return {};
    std::this_thread::sleep_for(kLook);
  }
  return fail(Code::kDeadline,
              "{} runs, but does not listen on {} after {} ms; its log tells why: {}", node.name,
              node.address.to_string(), to_ms(kListenLimit), log_of(cluster, node));
}

Error process_not_known(const LocalCluster& cluster, const LocalNode& node) {
  const std::string directory = (cluster.directory() / node.name).string();
  return {Code::kPrecondition,
          fmt::format("a process that {}/pid does not name uses the data of {}; stop it by hand "
                      "(fuser {}/data shows its number)",
                      directory, node.name, as_shell_word(directory))};
}

// Waits for one that was asked to stop, and kills it when `left` is over; tells how it ended.
Result<std::string> stop(ServerProcess process, Duration left) {
  if (process.wait_until_gone(std::max(left, Duration(0)))) return "stopped";
  // It may be gone by now; whether it is, the wait tells.
  (void)process.signal(SIGKILL);
  TRY_VOID(process.wait_until_gone(kStopLimit));
  return "killed: it did not stop when asked";
}

Result<void> kill_process(ServerProcess process, std::string_view name) {
  if (!process.running())
    return fail(Code::kPrecondition, "{} does not run; dogfs cluster status lists the servers",
                name);
  TRY_VOID(process.signal(SIGKILL));
  return process.wait_until_gone(kStopLimit);
}

// "chunk-1 runs, but has not joined the cluster: no leader answers".
std::string has_not_joined(const LocalCluster& cluster, const ClusterJoining& joining) {
  const LocalNode& node = joining.missing().back();
  const std::string why = last_complaint(cluster.process(node));
  return fmt::format("{} runs, but has not joined the cluster{}{}", node.name,
                     why.empty() ? "" : ": ", why);
}

// What the cluster knows of a server that has not joined is of its life before.
Task<Result<void>> wait_until_settled(Env& env, nodes::Client& client, ClusterJoining& joining,
                                      LocalCluster cluster, Report report) {
  const Instant end = env.now() + kWholeLimit;
  const Instant joined = env.now() + kJoinLimit;
  for (;;) {
    const bool all_joined = co_await joining.done();
    const ClusterView view = co_await observe(env, client, cluster);
    if (all_joined && view.whole()) co_return Result<void>();
    // Who lost its directory joins by itself; who was removed from the group does not.
    if (all_joined && view.settled() && env.now() >= joined) {
      for (const auto& node : view.nodes)
        if (node.state() == "blank" || node.state() == "damaged")
          report(node.node, "has no vote: dogfs admin add");
      co_return Result<void>();
    }
    for (const auto& node : view.nodes)
      if (!node.pid) co_return ended(cluster, node.node);
    if (env.now() >= end) {
      std::string missing = view.missing();
      if (missing.empty()) missing = all_joined ? "no leader" : has_not_joined(cluster, joining);
      co_return fail(Code::kDeadline,
                     "the servers run, but the cluster is not whole after {} s: {}; dogfs cluster "
                     "status and {}/*/server.log tell more",
                     kWholeLimit / 1s, missing, cluster.directory().string());
    }
    co_await env.sleep(100ms);
  }
}

// Servers that were added by hand are left out: `up` does not start them.
std::vector<std::string> behind_in_security(const LocalCluster& cluster,
                                            const nodes::SecurityReport& report) {
  std::vector<std::string> names;
  if (report.state.mode == trust::Mode::kOff) return names;
  for (const auto& server : report.servers)
    if (report.is_awaited(server) && cluster.find(server.name)) names.push_back(server.name);
  return names;
}

// Each server that joins changes the state of trust, and the others hear of it a moment later.
Task<Result<void>> wait_for_security(Env& env, nodes::SecurityAdmin& admin, LocalCluster cluster) {
  for (const Instant end = env.now() + kJoinLimit;; co_await env.sleep(kLook)) {
    const auto report = co_await admin.report();
    if (!report && env.now() >= end) co_return fail(report.error());
    if (!report) continue;
    const auto behind = behind_in_security(cluster, *report);
    if (behind.empty()) co_return Result<void>();
    if (env.now() >= end)
      co_return fail(Code::kDeadline,
                     "the servers run, but these have not followed the last change of security "
                     "within {} s: {}; see their logs, and: dogfs admin security",
                     kJoinLimit / 1s, fmt::join(behind, ", "));
  }
}

Task<Result<void>> wait_until_up(Env& env, nodes::Client& client, ClusterJoining& joining,
                                 LocalCluster cluster, Report report) {
  CO_TRY_VOID(co_await wait_until_settled(env, client, joining, cluster, report));
  CO_TRY(profile, admin_profile(cluster));
  if (!profile) co_return Result<void>();
  co_return co_await with_security_admin(env, ClusterTarget::of(cluster).client_options(),
                                         [&](Env& own, nodes::SecurityAdmin& admin) {
                                           return wait_for_security(own, admin, cluster);
                                         });
}

// Without a leader a chunk server waits, and joins when there is one.
bool may_lead(const LocalCluster& cluster) {
  int servers = 0;
  int running = 0;
  for (const auto& node : cluster.nodes()) {
    if (!node.metadata()) continue;
    ++servers;
    if (cluster.process(node).running()) ++running;
  }
  return running > servers / 2;
}

Task<Result<void>> wait_until_joined(Env& env, ClusterJoining& joining, LocalCluster cluster,
                                     LocalNode node) {
  const Instant end = env.now() + kJoinLimit;
  while (!co_await joining.done()) {
    if (!cluster.process(node).running()) co_return ended(cluster, node);
    if (!may_lead(cluster)) break;
    if (env.now() >= end)
      co_return fail(Code::kDeadline, "after {} s {}; its log: {}", kJoinLimit / 1s,
                     has_not_joined(cluster, joining), log_of(cluster, node));
    co_await env.sleep(kLook);
  }
  co_return Result<void>();
}

using Wait = std::function<Task<Result<void>>(Env&, nodes::Client&, ClusterJoining&)>;

Task<Result<void>> run_joining(Env& env, nodes::Client& client, LocalCluster cluster,
                               std::vector<LocalNode> started, Wait wait) {
  ClusterJoining joining(env, cluster, std::move(started));
  co_return co_await with_background(env, joining.run(), wait(env, client, joining));
}

Result<void> wait_for(const LocalCluster& cluster, const std::vector<LocalNode>& started,
                      const Wait& wait) {
  int signal = 0;
  TRY_VOID(run_as_owner(
      cluster,
      [&](Env& env, nodes::Client& client) {
        return run_joining(env, client, cluster, started, wait);
      },
      &signal));
  if (signal != 0)
    return fail(Code::kUnavailable,
                "interrupted before the cluster was whole; the servers stay up, and `dogfs cluster "
                "status` shows them");
  return {};
}

// Returns when all of them listen.
Result<void> start_all(LocalCluster& cluster, const std::vector<LocalNode>& nodes,
                       const Report& report, bool replace_lost) {
  const auto start = [&](const LocalNode& node) -> Result<void> {
    TRY_VOID(start_process(cluster, node, replace_lost));
    report(node, fmt::format("started on {}", node.address.to_string()));
    return {};
  };
  std::set<std::string> ran;
  for (const auto& node : nodes) {
    if (const auto pid = cluster.process(node).running()) {
      report(node, fmt::format("runs already, process {}", *pid));
      ran.insert(node.name);
    } else {
      TRY_VOID(start(node));
    }
  }
  for (const auto& node : nodes) {
    auto listens = wait_until_listening(cluster, node);
    // It was killed a moment ago, and only not gone yet.
    if (!listens && ran.contains(node.name) && !cluster.process(node).running()) {
      TRY_VOID(start(node));
      listens = wait_until_listening(cluster, node);
    }
    TRY_VOID(listens);
  }
  return {};
}

std::string way_back_in(const LocalCluster& cluster, const LocalNode& node) {
  const std::string stop =
      cluster.process(node).running() ? fmt::format("dogfs cluster kill {} && ", node.name) : "";
  return fmt::format(
      "is left out, because its key was revoked; to let it in again: {}dogfs cluster start {}",
      stop, node.name);
}

}  // namespace

Result<void> bring_up(LocalCluster& cluster, const Report& report, bool replace_lost) {
  TRY(lock, DirectoryLock::take(cluster.directory()));
  const bool secure = cluster.created_secure() || file_exists(admin_profile_file(cluster));
  std::vector<LocalNode> first;
  std::vector<LocalNode>
      later;  // the leader makes their tokens, and knows whether their keys count
  std::vector<LocalNode> returning;
  for (const auto& node : cluster.nodes()) {
    const bool is_new = needs_token(cluster, node) && !cluster.process(node).running();
    (is_new || (secure && !node.metadata()) ? later : first).push_back(node);
    if (!is_new || !(node.metadata() || replace_lost)) returning.push_back(node);
  }
  TRY_VOID(start_all(cluster, first, report, replace_lost));
  // Without a leader the chunk servers start all the same: they wait, and say so in their logs.
  const auto asked = locked_out_servers(cluster, returning);
  const auto locked_out = asked.value_or(std::set<std::string>());
  const LocalCluster rest = cluster.without(locked_out);
  if (rest.metadata_addresses().empty())
    return fail(
        Code::kDenied,
        "every metadata server's key was revoked; stop the server, remove its files trust and "
        "trust.copy, and start it once with: dogfs meta --bootstrap --recovery-file FILE");
  for (const auto& node : returning)
    if (locked_out.contains(node.name)) report(node, way_back_in(cluster, node));
  std::erase_if(later, [&](const LocalNode& node) { return locked_out.contains(node.name); });
  std::vector<LocalNode> joining = later;
  std::erase_if(joining, [&](const LocalNode& node) {
    return !needs_token(cluster, node) || cluster.process(node).running();
  });
  if (!joining.empty()) TRY_VOID(asked);
  TRY_VOID(hand_out_tokens(cluster, joining));
  TRY_VOID(start_all(cluster, later, report, replace_lost));
  if (!asked && asked.error().is(Code::kUnknown)) return fail(asked.error());  // interrupted
  return wait_until_whole(rest, report);
}

Result<void> wait_until_whole(const LocalCluster& cluster, const Report& report) {
  return wait_for(cluster, cluster.nodes(),
                  [&](Env& env, nodes::Client& client, ClusterJoining& started) {
                    return wait_until_up(env, client, started, cluster, report);
                  });
}

Result<void> start_server(LocalCluster& cluster, const LocalNode& node, bool replace_lost) {
  TRY(lock, DirectoryLock::take(cluster.directory()));
  const bool may_get_token = may_lead(cluster) && !cluster.certifies_itself(node);
  if (!cluster.process(node).running() && (may_get_token || needs_token(cluster, node)))
    TRY_VOID(hand_out_tokens(cluster, {node}));
  TRY_VOID(start_process(cluster, node, replace_lost));
  TRY_VOID(wait_until_listening(cluster, node));
  if (!cut_off_from(cluster, node.name).empty()) return {};  // it may reach no leader
  return wait_for(cluster, {node}, [&](Env& env, nodes::Client&, ClusterJoining& joining) {
    return wait_until_joined(env, joining, cluster, node);
  });
}

Result<void> kill_server(const LocalCluster& cluster, const LocalNode& node) {
  return kill_process(cluster.process(node), node.name);
}

Result<void> kill_gateway(const LocalCluster& cluster) {
  if (!has_gateway(cluster))
    return fail(Code::kNotFound, "this cluster has no gateway; add it with: dogfs cluster start {}",
                kGatewayName);
  return kill_process(gateway_process(cluster), kGatewayName);
}

Result<std::string> stop_process(ServerProcess process) {
  TRY_VOID(process.signal(SIGTERM));
  return stop(process, kStopLimit);
}

Result<void> bring_down(const LocalCluster& cluster, const Report& report) {
  TRY(lock, DirectoryLock::take(cluster.directory()));
  std::vector<LocalNode> asked;
  std::vector<Error> running_on;
  const auto runs_on = [&](const LocalNode& node, const Error& why) {
    report(node, fmt::format("runs on: {}", why.message));
    running_on.push_back(why);
  };
  for (const auto& node : cluster.nodes()) {
    const auto signalled = cluster.process(node).signal(SIGTERM);
    if (signalled)
      asked.push_back(node);
    else if (!signalled.error().is(Code::kNotFound))
      runs_on(node, signalled.error());
    else if (cluster.data_in_use(node))
      runs_on(node, process_not_known(cluster, node));
  }
  const auto end = std::chrono::steady_clock::now() + kStopLimit;
  for (const auto& node : asked) {
    const auto stopped = stop(cluster.process(node), end - std::chrono::steady_clock::now());
    if (stopped)
      report(node, *stopped);
    else
      runs_on(node, stopped.error());
  }
  if (running_on.empty()) return {};
  return fail(running_on.front().code, "the cluster is not down, {} of {} servers run on: {}",
              running_on.size(), cluster.nodes().size(), running_on.front().message);
}

}  // namespace dogfs::tool
