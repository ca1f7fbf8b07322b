#include "tools/gateway/root_key/root_key_commands.h"

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/gateway/root_key/root_key_session.h"

namespace dogfs::tool {
namespace {

Result<nodes::RootKeyReport> report_with_given_key(const RootKeyOptions& options,
                                                   const ClusterTarget& target) {
  if (options.root_key.empty()) return first_report(target, {});
  TRY(given, find_root_key(options.root_key, target, {}));
  return first_report(target, {given.root});
}

std::string_view next_root_key_step(const nodes::RootKeyReport& report) {
  const trust::RootKeys& keys = report.keys();
  if (report.recorded.current != keys.current && (report.recorded.current || !keys.old.empty()))
    return "dogfs admin root-key replace CURRENT_KEY_FILE --root-key OLD_KEY_FILE";
  if (keys.old.empty() && report.recorded.old.empty()) return "";
  for (const auto& [address, key] : report.gateways)
    if (key != keys.current) return "restart the gateways that have an old key";
  return "dogfs admin root-key retire";
}

Result<void> show_root_keys(Output& output, const RootKeyOptions& options) {
  TRY(target, find_cluster(options.cluster));
  TRY(report, report_with_given_key(options, target));
  const trust::RootKeys& keys = report.keys();
  const auto none = nlohmann::json::array();
  const std::string next(next_root_key_step(report));
  nlohmann::json shown{{"current", nullptr}, {"old", none}, {"gateways", none}, {"next", next}};
  Table table({{}, {}});
  if (keys.current) shown["current"] = trust::root_label(*keys.current);
  table.add({"current",
             keys.current ? trust::root_label(*keys.current)
                          : "not recorded: the root key of this open cluster was never replaced"});
  for (const crypto::Key& key : keys.old) {
    shown["old"].push_back(trust::root_label(key));
    table.add({"old", trust::root_label(key)});
  }
  for (const auto& [address, key] : report.gateways) {
    shown["gateways"].push_back(
        {{"address", address.to_string()}, {"key", trust::root_label(key)}});
    table.add({"gateway", fmt::format("{} at {}", trust::root_label(key), address.to_string())});
  }
  if (!options.root_key.empty()) {
    TRY(given, find_root_key(options.root_key, target, report));
    const crypto::Key key = identity_of(given.root.key);
    if (!keys.counts(key)) TRY_VOID(check_root_key(target, given.root, given.source));
    shown["file"] = trust::root_label(key);
    table.add({"file", fmt::format("{} in {}", trust::root_label(key), given.source)});
  }
  if (!next.empty()) table.add({"next", next});
  output.object(shown);
  table.print(output);
  return {};
}

Task<Result<void>> plan_and_retire(RootKeySession session, Output& output, nodes::SecurityStep step,
                                   nodes::AccessKey current) {
  CO_TRY_VOID(co_await show_security_plan(output, step, [&](nodes::SecurityStep) {
    return session.change.plan_retirement(current, !step.force);
  }));
  if (step.dry_run) co_return Result<void>();
  co_return co_await session.change.retire(current);
}

Result<void> retire_root_key(Output& output, const RootKeyOptions& options) {
  TRY(target, find_cluster(options.cluster));
  TRY(report, report_with_given_key(options, target));
  TRY(found, find_root_key(options.root_key, target, report));
  TRY(trust, trust_of(root_profile(target, report, found.root.key)));
  TRY_VOID(ask_root_keys(target, trust, [&](RootKeySession session) {
    return plan_and_retire(session, output, options.step, access_key_of(found.root.key));
  }));
  if (options.step.dry_run) return {};
  if (report.authority)
    output.line(
        "if the old key or an old recovery file was stolen, go on with: dogfs admin authority "
        "replace");
  return ask_security(target, trust, [&](Env& env, nodes::SecurityAdmin& admin) {
    return wait_until_followed(env, admin, output, options.no_wait || !report.authority);
  });
}

}  // namespace

void add_root_key_commands(CLI::App& admin, Output& output) {
  const auto options = std::make_shared<RootKeyOptions>();
  const auto add = [&](CLI::App& parent, const char* name, const char* what, auto perform) {
    Command command(parent, name, what);
    add_session_options(command.app(), output, options->cluster);
    if (&parent != &admin)
      command.flag("--dry-run", options->step.dry_run, "Show what would be done, and do nothing")
          .flag("--no-wait", options->no_wait, "Return before every server has followed");
    command.on_run(command_callback(output, options, perform));
    return command;
  };
  Command group =
      add(admin, "root-key", "Show or replace the key that may do everything", show_root_keys);
  group.may_have_subcommand().option("--root-key", options->root_key,
                                     "Check that this file holds a root key of the cluster");
  add(group.app(), "replace", "Bring in a new root key; the old key counts until it is retired",
      replace_root_key)
      .argument("FILE", options->file, "New file for the new key")
      .option("--root-key", options->root_key,
              "File with the present key, or the recovery file; not needed for a local cluster, or "
              "when you are logged in with that key")
      .option(
          "--recovery-file", options->recovery_file,
          "New recovery file of a secure cluster [default: beside FILE, ending in -recovery.json]")
      .flag("--existing", options->existing, "Take the key that FILE holds already")
      .flag("--lost", options->lost, "Every copy of the present key is lost")
      .option("--data", options->data,
              "With --lost, for a secure cluster: the data directory of a metadata server, whose "
              "key serves as the credential");
  add(group.app(), "retire", "Stop accepting all root keys but the newest", retire_root_key)
      .option("--root-key", options->root_key,
              "File with the new key; not needed for a local cluster, or when you are logged in "
              "with that key")
      .flag("--force", options->step.force, "Proceed even if the plan locks somebody out");
}

}  // namespace dogfs::tool
