#include "tools/dogfs/session/security_session.h"

#include "core/env/await_both.h"
#include "net/system_secrets.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr Duration kAuthorityLimit = 20s;

Task<Result<void>> fetch_report(nodes::SecurityAdmin& admin, nodes::SecurityReport& into) {
  CO_TRY(report, co_await admin.report());
  into = std::move(report);
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> with_security_admin(Env& env, nodes::ClientOptions options, SecurityBody body) {
  nodes::SecurityAdmin admin(
      env,
      {.servers = options.metadata,
       .refused_limit = options.refused_limit,
       .members = std::make_shared<nodes::KnownMembers>(options.metadata, options.saved)},
      options.cluster);
  co_return co_await with_background(env, admin.run(), body(env, admin));
}

Result<void> ask_security(const ClusterTarget& target, std::shared_ptr<trust::Trust> trust,
                          const SecurityBody& body) {
  int signal = 0;
  const nodes::ClientOptions options = target.client_options();
  TRY_VOID(run_with_trust(
      std::move(trust), options,
      [&](Env& env, nodes::Client&) { return with_security_admin(env, options, body); }, &signal,
      target.moved()));
  if (signal != 0) return fail(Code::kUnknown, "interrupted; see the state: dogfs admin security");
  return {};
}

Result<nodes::SecurityReport> security_report(const ClusterTarget& target,
                                              std::shared_ptr<trust::Trust> trust) {
  nodes::SecurityReport report;
  TRY_VOID(ask_security(target, std::move(trust), [&](Env&, nodes::SecurityAdmin& admin) {
    return fetch_report(admin, report);
  }));
  return report;
}

Task<Result<trust::State>> wait_for_authority(Env& env, nodes::SecurityAdmin& admin) {
  const Instant end = env.now() + kAuthorityLimit;
  for (;;) {
    auto report = co_await admin.report();
    if (report && report->state.version > 0) co_return std::move(report->state);
    if (env.now() >= end && !report) co_return fail(report.error());
    if (env.now() >= end) co_return fail(Code::kUnavailable, "the cluster has no authority yet");
    co_await env.sleep(50ms);
  }
}

std::shared_ptr<trust::Trust> first_contact() {
  crypto::Key seed{};
  net::system_secrets().fill(seed);
  return trust::Trust::for_first_contact(seed);
}

Result<std::filesystem::path> save_login(const Profile& profile) {
  std::filesystem::path file = login_file(profile.cluster);
  if (file.empty())
    return fail(Code::kInvalid, "there is no place for a profile; set HOME or XDG_CONFIG_HOME");
  std::error_code error;
  if (std::filesystem::create_directories(file.parent_path(), error))
    std::filesystem::permissions(file.parent_path(), std::filesystem::perms::owner_all, error);
  if (error)
    return fail_errno(error.value(), fmt::format("cannot make {}", file.parent_path().string()));
  TRY_VOID(write_secret_file(file, profile.text(), Existing::kReplace));
  return file;
}

}  // namespace dogfs::tool
