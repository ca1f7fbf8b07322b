#include "tools/dogfs/security/first_allow.h"

#include <nlohmann/json.hpp>

#include "core/base/outcome.h"
#include "core/trust/root_keys.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/local_cluster/local_gateway.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/dogfs/local_cluster/recovery_file.h"

namespace dogfs::tool {
namespace {

constexpr Duration kCertifiedWithin = 10s;
constexpr int kInstallAttempts = 4;

// Checks that `root` is the cluster's root key. For a local cluster it must match the key file in
// the cluster's directory, which the gateway always uses.
Result<void> check_fits(const SecurityRequest& request, const ClusterTarget& target,
                        const RootKey& root, const std::string& source) {
  if (target.local && file_exists(root_key_file(*target.local))) {
    TRY(own, read_root_key(root_key_file(*target.local)));
    if (own.key != root.key)
      return fail(Code::kDenied,
                  "{} is not this cluster's root key, which is in {}; leave out --root-key", source,
                  root_key_file(*target.local).string());
  }
  return request.check != nullptr ? request.check(target, root, source) : Result<void>();
}

Result<void> check_named_root_key(const std::string& file, const trust::State& state) {
  if (file.empty()) return {};
  if (!file_exists(file))
    return fail(Code::kNotFound, "there is no {}, and the cluster has its root key already", file);
  TRY(root, read_root_key(file));
  if (trust::RootKeys::of(state).counts(trust::root_identity(root.key.id, root.key.secret)))
    return {};
  return fail(Code::kDenied,
              "the cluster has another root key than the key in {0}. To change to that key: dogfs "
              "admin root-key replace {0} --existing",
              as_shell_word(file));
}

// Loads the gateways' root key. Users' secrets are encrypted with it, so a new key is generated
// only on request, or for a local cluster without a gateway.
Result<RootKey::KeyPair> root_key_for(const SecurityRequest& request, const ClusterTarget& target,
                                      ClusterId cluster) {
  std::filesystem::path file = request.root_key;
  const bool local_default = file.empty() && target.local;
  if (file.empty()) file = target.local ? root_key_file(*target.local) : kRootKeyName;
  if (!file_exists(file)) {
    if (!request.new_root_key && (!local_default || has_gateway(*target.local)))
      return fail(Code::kNotFound,
                  "there is no {}; name the gateways' root key with --root-key. If this cluster "
                  "never had a gateway, add --new-root-key",
                  file.string());
    if (local_default) file = target.local->directory() / "root-key.json";
    const RootKey made{.key = new_root_key(), .cluster = cluster};
    TRY_VOID(check_fits(request, target, made, "a new key"));
    if (!request.step.dry_run) TRY_VOID(made.write(file));
    return made.key;
  }
  TRY(root, read_root_key(file));
  if (request.new_root_key && root.cluster != cluster)
    return fail(Code::kExists,
                "{} exists, and is never overwritten; name a new file with --root-key, or leave "
                "out --new-root-key",
                file.string());
  TRY_VOID(check_fits(request, target, root, file.string()));
  return root.key;
}

Result<RecoveryFile> recovery_for(const SecurityRequest& request, const ClusterTarget& target,
                                  const nodes::SecurityReport& report,
                                  const std::filesystem::path& file) {
  if (report.state.version == 0) {
    if (file_exists(file))
      return fail(Code::kExists,
                  "{} exists, and is not of this cluster's authority; name a new file with "
                  "--recovery-file",
                  file.string());
    TRY(root, root_key_for(request, target, report.cluster));
    return RecoveryFile::make(report.cluster, root);
  }
  TRY_VOID(check_named_root_key(request.root_key, report.state));
  auto written = RecoveryFile::read(file);
  if (written &&
      std::ranges::count(report.state.fingerprints(), written->foundation.fingerprint()) > 0)
    return written;
  return fail(Code::kDenied, "this cluster has its authority already; log in first: dogfs login");
}

struct Installation {
  Output& output;
  const SecurityRequest& request;
  RecoveryFile recovery;
  std::filesystem::path file;
  bool is_written;  // an earlier attempt wrote the file
};

Task<Result<void>> install(nodes::SecurityAdmin& admin, Installation& work) {
  const SecurityChange change = [&](nodes::SecurityStep step) {
    return admin.install(work.recovery.foundation, step);
  };
  CO_TRY_VOID(co_await show_security_plan(work.output, work.request.step, change));
  if (work.request.step.dry_run) co_return Result<void>();
  if (!work.is_written) CO_TRY_VOID(work.recovery.write(work.file));
  if (const auto done = co_await change(work.request.step); !done) {
    std::error_code error;
    if (!work.is_written && !may_be_applied(done.error()))
      std::filesystem::remove(work.file, error);
    co_return fail(done.error());
  }
  work.output.object({{"recovery_file", work.file.string()}});
  work.output.line(fmt::format("{} holds all keys of this cluster: move it to a safe place",
                               work.file.string()));
  co_return Result<void>();
}

Task<Result<void>> install_again(nodes::SecurityAdmin& admin, trust::BootstrapSecrets foundation) {
  CO_TRY_VOID(co_await admin.install(std::move(foundation)));
  co_return Result<void>();
}

// Waits until all metadata servers have certificates. Until then only the leader has the secrets.
Task<Result<void>> wait_for_metadata_servers(Env& env, nodes::SecurityAdmin& admin) {
  const Instant end = env.now() + kCertifiedWithin;
  for (;; co_await env.sleep(100ms)) {
    const auto report = co_await admin.report();
    const auto lacks_secret = [](const auto& server) {
      return server.role == trust::Role::kMetadata && !server.certified;
    };
    if (report && (env.now() >= end || std::ranges::none_of(report->servers, lacks_secret)))
      co_return Result<void>();
    if (env.now() >= end) co_return fail(report.error());
  }
}

// Confirms the setup with the root key, and resends the secrets only if that fails: an anonymous
// call would delay the later switch to mode `require`.
Result<void> finish_enabling_security(const ClusterTarget& target, const RecoveryFile& recovery) {
  for (int attempt = 1;; ++attempt) {
    TRY(root, trust_of(recovery.profile({})));
    auto proved = ask_security(target, root, wait_for_metadata_servers);
    if (proved || attempt == kInstallAttempts) return proved;
    TRY_VOID(ask_security(target, first_contact(), [&](Env&, nodes::SecurityAdmin& admin) {
      return install_again(admin, recovery.foundation);
    }));
  }
}

Result<std::filesystem::path> save_root_profile(const ClusterTarget& target,
                                                const Profile& profile) {
  if (!target.local) return save_login(profile);
  TRY_VOID(
      write_secret_file(admin_profile_file(*target.local), profile.text(), Existing::kReplace));
  return admin_profile_file(*target.local);
}

}  // namespace

Result<void> check_given_files(const SecurityRequest& request, const ClusterTarget& target,
                               const Profile& profile) {
  std::string root_key = request.root_key;
  if (root_key.empty() && request.new_root_key)
    root_key = target.local ? root_key_file(*target.local) : kRootKeyName;
  if (root_key.empty() && request.recovery_file.empty()) return {};
  TRY(own, trust_of(profile));
  TRY(report, security_report(target, own));
  TRY_VOID(check_named_root_key(root_key, report.state));
  if (request.recovery_file.empty()) return {};
  const auto written = RecoveryFile::read(request.recovery_file);
  if (written &&
      std::ranges::count(report.state.fingerprints(), written->foundation.fingerprint()) > 0)
    return {};
  return fail(Code::kPrecondition,
              "the cluster has its authority already, and {} is not its recovery file; leave out "
              "--recovery-file. For a new file: dogfs admin security recovery-file FILE",
              request.recovery_file);
}

Result<std::optional<Profile>> enable_security_first_time(Output& output,
                                                          const SecurityRequest& request,
                                                          const ClusterTarget& target,
                                                          const nodes::SecurityReport& report) {
  std::filesystem::path file = request.recovery_file;
  if (file.empty()) file = target.local ? recovery_file(*target.local) : kRecoveryFileName;
  TRY(recovery, recovery_for(request, target, report, file));
  Installation work{output, request, std::move(recovery), file, report.state.version > 0};
  TRY_VOID(ask_security(target, first_contact(),
                        [&](Env&, nodes::SecurityAdmin& admin) { return install(admin, work); }));
  if (request.step.dry_run) return std::nullopt;
  TRY_VOID(finish_enabling_security(target, work.recovery));
  Profile profile = work.recovery.profile(target.metadata);
  TRY(saved, save_root_profile(target, profile));
  profile.file = saved;
  output.object({{"profile", saved.string()}});
  output.line(fmt::format("your commands use the root key in {}", saved.string()));
  return profile;
}

}  // namespace dogfs::tool
