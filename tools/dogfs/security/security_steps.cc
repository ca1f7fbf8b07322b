#include "tools/dogfs/security/security_steps.h"

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/crypto/signing.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/session/client_session.h"

namespace dogfs::tool {
namespace {

constexpr Duration kFollowLimit = std::chrono::minutes(2);
constexpr Duration kLookAtServersEvery = 100ms;

std::string laggards(const nodes::SecurityReport& report) {
  std::vector<std::string> names;
  for (const auto& server : report.servers)
    if (report.is_awaited(server)) names.push_back(server.name);
  return printable(fmt::format("{}", fmt::join(names, ", ")));
}

}  // namespace

SecurityCommand& SecurityCommand::with_plan() {
  command.flag("--dry-run", request->step.dry_run, "Show what would be done, and do nothing")
      .flag("--force", request->step.force, "Proceed even if the plan locks somebody out")
      .flag("--no-wait", request->no_wait, "Return before every server has followed");
  return *this;
}

void run_security(Output& output, const SecurityRequest& request, const ClusterTarget& target,
                  const std::optional<Profile>& profile, SecurityPerform perform) {
  run_command(output, target, profile, [&](Env& env, nodes::Client& client) {
    const Context context{env, client, output};
    return with_security_admin(env, target.client_options(),
                               [&, context](Env&, nodes::SecurityAdmin& admin) {
                                 return perform({context, admin, request, target, profile});
                               });
  });
}

SecurityCommand add_security_command(CLI::App& parent, Output& output, const std::string& name,
                                     const std::string& what, SecurityPerform perform) {
  SecurityCommand made{Command(parent, name, what), std::make_shared<SecurityRequest>()};
  add_session_options(made.command.app(), output, made.request->cluster);
  made.command.on_run([&output, request = made.request, perform] {
    const auto target = find_cluster(request->cluster);
    if (!target) return output.error(target.error());
    const auto profile = target->profile();
    if (!profile) return output.error(profile.error());
    run_security(output, *request, *target, *profile, perform);
  });
  return made;
}

void print_plan(Output& output, const nodes::SecurityPlan& plan, bool dry_run) {
  output.object({{"plan", plan.lines}, {"locked_out", plan.locked_out}, {"dry_run", dry_run}});
  for (const auto& line : plan.lines) output.line(printable(line));
  for (const auto& line : plan.locked_out) output.line("locked out: " + printable(line));
  if (dry_run) output.line("nothing was done: --dry-run");
}

Task<Result<void>> show_security_plan(Output& output, nodes::SecurityStep step,
                                      SecurityChange change) {
  CO_TRY(plan, co_await change({.dry_run = true, .force = true}));
  print_plan(output, plan, step.dry_run);
  if (step.dry_run || step.force || plan.locked_out.empty()) co_return Result<void>();
  co_return fail(Code::kPrecondition,
                 "nothing was done, because the plan locks somebody out; fix that, or add --force");
}

Task<Result<void>> plan_and_change(SecuritySession session, SecurityChange change) {
  const SecurityRequest& request = session.request;
  CO_TRY_VOID(co_await show_security_plan(session.context.output, request.step, change));
  if (request.step.dry_run) co_return Result<void>();
  CO_TRY_VOID(co_await change(request.step));
  // Do not wait with --force: servers that are locked out never confirm the change.
  co_return co_await wait_until_followed(session.context.env, session.admin, session.context.output,
                                         request.no_wait || request.step.force);
}

Task<Result<void>> wait_until_followed(Env& env, nodes::SecurityAdmin& admin, Output& output,
                                       bool no_wait) {
  const Instant end = env.now() + kFollowLimit;
  while (!no_wait) {
    const auto report = co_await admin.report();
    if (report && report->settled()) break;
    if (env.now() >= end && !report) co_return fail(report.error());
    if (env.now() >= end)
      co_return fail(Code::kUnavailable,
                     "the change goes on, but these servers have not followed within {} s: {}; "
                     "see their logs, and: dogfs admin security",
                     kFollowLimit / 1s, laggards(*report));
    co_await env.sleep(kLookAtServersEvery);
  }
  output.object({{"done", true}});
  output.line("done");
  co_return Result<void>();
}

bool is_root_key(const trust::State& state, const std::optional<Profile>& profile) {
  if (!profile) return false;
  const trust::ClientCredentials& own = profile->credentials;
  return state.root_keys.contains(
      crypto::public_key(trust::client_seed(own.access_key, own.secret, own.use)));
}

Task<Result<void>> publish_users(SecuritySession session) {
  if (session.request.publish == nullptr || session.request.step.dry_run) co_return Result<void>();
  Output& output = session.context.output;
  CO_TRY(report, co_await session.admin.report());
  if (!is_root_key(report.state, session.profile)) {
    output.note("the users' keys were not looked at: that takes the root key");
    co_return Result<void>();
  }
  const trust::ClientCredentials& root = session.profile->credentials;
  CO_TRY(notes, co_await session.request.publish(session.context, {root.access_key, root.secret}));
  if (!notes.empty()) output.object({{"users", notes}});
  for (const std::string& note : notes) output.line(printable(note));
  co_return Result<void>();
}

}  // namespace dogfs::tool
