#include "tools/dogfs/security/security_commands.h"

#include <algorithm>
#include <ranges>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/trust/root_keys.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/dogfs/local_cluster/recovery_file.h"
#include "tools/dogfs/security/first_allow.h"
#include "tools/dogfs/security/security_view.h"

namespace dogfs::tool {
namespace {

using nodes::SecurityStep;

template <void (*kShow)(Output&, const nodes::SecurityReport&)>
Task<Result<void>> show_report(SecuritySession session) {
  CO_TRY(report, co_await session.admin.report());
  kShow(session.context.output, report);
  co_return Result<void>();
}

// --- Modes ---

template <trust::Mode kMode>
Task<Result<void>> move_to(SecuritySession session) {
  // Publish the keys of users that an older program added, before keys become mandatory.
  if (kMode == trust::Mode::kRequire && session.profile)
    CO_TRY_VOID(co_await publish_users(session));
  CO_TRY_VOID(co_await plan_and_change(
      session, [&](SecurityStep step) { return session.admin.set_mode(kMode, step); }));
  if (kMode == trust::Mode::kAllow) CO_TRY_VOID(co_await publish_users(session));
  co_return Result<void>();
}

Task<Result<void>> finish_first_allow(SecuritySession session) {
  CO_TRY_VOID(co_await publish_users(session));
  co_return co_await wait_until_followed(session.context.env, session.admin, session.context.output,
                                         session.request.no_wait);
}

// Switches to security mode `allow`, with the caller's key if there is one. A caller without a key
// may need the first-time setup, which installs a certificate authority.
Result<void> allow(Output& output, const SecurityRequest& request) {
  TRY(target, find_cluster(request.cluster));
  TRY(profile, target.profile());
  if (profile) {
    TRY_VOID(check_given_files(request, target, *profile));
    run_security(output, request, target, profile, move_to<trust::Mode::kAllow>);
    return {};
  }
  TRY(report, security_report(target, nullptr));
  TRY(root, enable_security_first_time(output, request, target, report));
  if (root) run_security(output, request, target, root, finish_first_allow);
  return {};
}

// --- The authority and its recovery file ---

Result<void> write_recovery(const SecuritySession& session, const nodes::SecurityReport& report,
                            trust::BootstrapSecrets foundation, const std::filesystem::path& file) {
  const trust::ClientCredentials& root = session.profile->credentials;
  TRY(root_keys, trust::root_keys_of(root.access_key, root.secret, foundation.fingerprint()));
  foundation.root_keys = std::move(root_keys);
  const RecoveryFile recovery{.cluster = report.cluster,
                              .foundation = std::move(foundation),
                              .root = {root.access_key, root.secret}};
  TRY_VOID(recovery.write(file));
  session.context.output.object({{"recovery_file", file.string()}});
  session.context.output.line(
      fmt::format("{} holds all keys of this cluster: move it to a safe place", file.string()));
  return {};
}

Task<Result<nodes::SecurityReport>> report_to_root(SecuritySession session) {
  CO_TRY(report, co_await session.admin.report());
  if (report.state.version == 0)
    co_return fail(Code::kPrecondition, "this cluster has no authority; see: dogfs admin security");
  if (!is_root_key(report.state, session.profile))
    co_return fail(Code::kDenied, "this takes the root key: dogfs login --root-key FILE");
  const trust::ClientCredentials& own = session.profile->credentials;
  if (trust::RootKeys::of(report.state).current != trust::root_identity(own.access_key, own.secret))
    co_return fail(Code::kDenied, "this takes the new root key: dogfs login --root-key FILE");
  co_return report;
}

Task<Result<void>> write_recovery_again(SecuritySession session) {
  CO_TRY(report, co_await report_to_root(session));
  CO_TRY(foundation, co_await session.admin.bootstrap_secrets());
  co_return write_recovery(session, report, std::move(foundation), session.request.name);
}

Task<Result<void>> replace_authority(SecuritySession session) {
  const SecurityRequest& request = session.request;
  CO_TRY(report, co_await report_to_root(session));
  CO_TRY(next, co_await session.admin.next_bootstrap_secrets());
  const SecurityChange change = [&](SecurityStep step) {
    return session.admin.install(next, step);
  };
  Output& output = session.context.output;
  CO_TRY_VOID(co_await show_security_plan(output, request.step, change));
  if (request.step.dry_run) co_return Result<void>();
  CO_TRY_VOID(write_recovery(session, report, next, request.name));
  CO_TRY_VOID(co_await change(request.step));
  CO_TRY_VOID(
      co_await wait_until_followed(session.context.env, session.admin, output, request.no_wait));
  output.line("the old authority counts until: dogfs admin authority retire");
  co_return Result<void>();
}

Task<Result<void>> restore_authority_key(SecuritySession session) {
  CO_TRY(report, co_await report_to_root(session));
  CO_TRY(recovery, RecoveryFile::read(session.request.name));
  if (std::ranges::count(report.state.fingerprints(), recovery.foundation.fingerprint()) == 0)
    co_return fail(Code::kPrecondition,
                   "{} holds no valid authority of this cluster; give its newest recovery file",
                   session.request.name);
  co_return co_await plan_and_change(
      session, [&](SecurityStep step) { return session.admin.install(recovery.foundation, step); });
}

Task<Result<void>> retire_old(SecuritySession session) {
  CO_TRY(before, co_await report_to_root(session));
  const SecurityChange change = [&](SecurityStep step) {
    return session.admin.retire_authorities(step);
  };
  CO_TRY_VOID(co_await show_security_plan(session.context.output, session.request.step, change));
  if (session.request.step.dry_run) co_return Result<void>();
  CO_TRY_VOID(co_await change(session.request.step));
  if (before.state.fingerprints().size() > 1)
    session.context.output.line("restart the gateways: they believe the old authority until then");
  co_return Result<void>();
}

// Updates a local cluster's recovery file, from which a lone metadata server issues its
// certificate.
Task<Result<void>> renew_local_recovery(SecuritySession session) {
  if (!session.target.local) co_return Result<void>();
  const auto file = recovery_file(*session.target.local);
  auto recovery = RecoveryFile::read(file);
  const trust::ClientCredentials& root = session.profile->credentials;
  if (!recovery || recovery->root.secret != root.secret) co_return Result<void>();
  CO_TRY(foundation, co_await session.admin.bootstrap_secrets());
  CO_TRY(keys, trust::root_keys_of(root.access_key, root.secret, foundation.fingerprint()));
  foundation.root_keys = std::move(keys);
  recovery->foundation = std::move(foundation);
  co_return write_secret_file(file, recovery->text(), Existing::kReplace);
}

// Republishes all access keys, since each names the certificate authority that its holder trusts.
Task<Result<void>> renew_endorsements(SecuritySession session) {
  const Profile& root = *session.profile;
  CO_TRY_VOID(co_await session.admin.replace_root_key(root.credentials.access_key,
                                                      root.credentials.secret));
  CO_TRY_VOID(co_await publish_users(session));
  if (!root.file.empty())
    CO_TRY_VOID(write_secret_file(root.file, root.text(), Existing::kReplace));
  CO_TRY_VOID(co_await renew_local_recovery(session));
  // This wait comes last, because a server that is down never confirms the change.
  co_return co_await wait_until_followed(session.context.env, session.admin, session.context.output,
                                         session.request.no_wait || session.request.step.force);
}

Result<void> retire(Output& output, const SecurityRequest& request) {
  TRY(target, find_cluster(request.cluster));
  TRY(profile, target.profile());
  run_security(output, request, target, profile, retire_old);
  if (output.exit_code() != kOk || request.step.dry_run || !profile) return {};
  TRY(old_trust, trust_of(profile));
  TRY(report, security_report(target, old_trust));
  profile->credentials.authorities = report.state.fingerprints();
  run_security(output, request, target, profile, renew_endorsements);
  return {};
}

Task<Result<void>> print_https_authorities(SecuritySession session) {
  CO_TRY(pem, co_await session.admin.https_authorities());
  session.context.output.object({{"pem", pem}});
  for (const auto line : std::views::split(pem, '\n'))
    if (!line.empty()) session.context.output.line(std::string_view(line));
  co_return Result<void>();
}

// --- Servers' certificates ---

Task<Result<void>> renew_certificates(SecuritySession session) {
  co_return co_await plan_and_change(
      session, [&](SecurityStep step) { return session.admin.renew(session.request.name, step); });
}

// Does not wait for the server to confirm, because the purpose is to lock it out.
Task<Result<void>> revoke_certificate(SecuritySession session) {
  const SecurityRequest& request = session.request;
  const auto preview = co_await session.admin.revoke(request.name, {.dry_run = true});
  // With --force, ignore a failed preview: a stolen key must always be revocable.
  if (!preview && (request.step.dry_run || !request.step.force)) co_return fail(preview.error());
  if (preview) print_plan(session.context.output, *preview, request.step.dry_run);
  if (request.step.dry_run) co_return Result<void>();
  if (!request.step.force && !preview->locked_out.empty())
    co_return fail(
        Code::kPrecondition,
        "nothing was done, because the cluster needs that server. To replace its key while it "
        "serves: dogfs admin certificate renew; to revoke it anyway, add --force");
  CO_TRY(plan, co_await session.admin.revoke(request.name, request.step));
  if (!preview) print_plan(session.context.output, plan, false);
  co_return Result<void>();
}

void add_mode_commands(CLI::App& admin, Output& output, PublishUsers publish, CheckRootKey check) {
  SecurityCommand security = add_security_command(
      admin, output, "security", "Show what is open, what expires, and the command that closes it",
      show_report<show_security>);
  CLI::App& modes = security.command.may_have_subcommand().app();
  add_security_command(modes, output, "off", "Turn authentication off", move_to<trust::Mode::kOff>)
      .with_plan();
  SecurityCommand first = add_security_command(
      modes, output, "allow", "Give all servers certificates, and still serve everybody", nullptr);
  first.request->publish = publish;
  first.request->check = check;
  first.with_plan()
      .command
      .option("--root-key", first.request->root_key,
              "File with the gateways' root key; not needed for a local cluster [default: "
              "dogfs-root-key.json]")
      .flag("--new-root-key", first.request->new_root_key,
            "Make that file: the cluster never had a gateway")
      .option("--recovery-file", first.request->recovery_file,
              "New file for the cluster's keys [default: dogfs-recovery.json]")
      .on_run(command_callback(output, first.request, allow));
  add_security_command(modes, output, "require", "Serve only authenticated callers",
                       move_to<trust::Mode::kRequire>)
      .with_plan()
      .request->publish = publish;
  SecurityCommand again = add_security_command(
      modes, output, "recovery-file", "Write the recovery file again", write_recovery_again);
  again.command.argument("FILE", again.request->name, "A new file");
}

void add_certificate_commands(CLI::App& admin, Output& output) {
  CLI::App& group = *admin.add_subcommand("certificate", "List, renew and revoke servers' keys");
  group.require_subcommand(1);
  add_security_command(group, output, "list", "List the keys of all servers",
                       show_report<show_certificates>);
  SecurityCommand renew =
      add_security_command(group, output, "renew",
                           "Have servers replace their keys while they serve", renew_certificates);
  renew.with_plan().command.argument("SERVER", renew.request->name,
                                     "Server name [default: all servers]", "");
  SecurityCommand revoke =
      add_security_command(group, output, "revoke",
                           "Lock a server out at once, without removing it", revoke_certificate);
  revoke.command
      .argument("SERVER", revoke.request->name, "Server name, or the fingerprint of a key")
      .flag("--dry-run", revoke.request->step.dry_run, "Show what would be done, and do nothing")
      .flag("--force", revoke.request->step.force, "Proceed even if the cluster needs that server");
}

void add_authority_commands(CLI::App& admin, Output& output, PublishUsers publish) {
  CLI::App& group =
      *admin.add_subcommand("authority", "Manage the cluster's certificate authority");
  group.require_subcommand(1);
  add_security_command(group, output, "pem",
                       "Print the certificate that HTTPS clients of gateways trust",
                       print_https_authorities);
  SecurityCommand replace = add_security_command(
      group, output, "replace", "Create a new certificate authority; all servers renew their keys",
      replace_authority);
  replace.with_plan().command.argument("FILE", replace.request->name, "The new recovery file");
  SecurityCommand restore = add_security_command(
      group, output, "restore", "Give the cluster its certificate authority's key again",
      restore_authority_key);
  restore.with_plan().command.argument("FILE", restore.request->name, "The newest recovery file");
  SecurityCommand old = add_security_command(
      group, output, "retire", "Trust only the newest certificate authority", nullptr);
  old.request->publish = publish;
  old.with_plan().command.on_run(command_callback(output, old.request, retire));
}

}  // namespace

void add_security_commands(CLI::App& admin, Output& output, PublishUsers publish,
                           CheckRootKey check) {
  add_mode_commands(admin, output, publish, check);
  add_token_commands(admin, output);
  add_certificate_commands(admin, output);
  add_authority_commands(admin, output, publish);
}

}  // namespace dogfs::tool
