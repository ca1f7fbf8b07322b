// `dogfs admin root-key replace`: handles the key files, and calls nodes::RootKeyChange::replace.

#include <cerrno>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/dogfs/local_cluster/recovery_file.h"
#include "tools/dogfs/server/server_trust.h"
#include "tools/gateway/root_key/root_key_commands.h"
#include "tools/gateway/root_key/root_key_session.h"

namespace dogfs::tool {
namespace {

Result<std::shared_ptr<trust::Trust>> trust_of_metadata_server(const std::string& directory) {
  TRY(credentials, read_own_key(directory));
  if (!credentials.cluster_secret)
    return fail(Code::kInvalid, "{} is not the data directory of a metadata server", directory);
  auto trust = trust::Trust::of_server(std::move(credentials));
  trust->note_cluster_mode(trust::Mode::kAllow, false);
  return trust;
}

std::filesystem::path resolved_key_path(const std::filesystem::path& file) {
  std::error_code error;
  const auto resolved =
      std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  return error ? file : resolved;
}

// Writes the recovery file, or checks that an earlier run's file still has the current CA.
Result<void> write_or_confirm(const RecoveryFile& recovery, const std::filesystem::path& file) {
  if (!file_exists(file)) return recovery.write(file);
  TRY(written, RecoveryFile::read(file));
  if (written.foundation.fingerprint() == recovery.foundation.fingerprint()) return {};
  return fail(Code::kExists,
              "{} holds an earlier authority, and is never overwritten; repeat the command with a "
              "new --recovery-file",
              file.string());
}

class RootKeyReplacement {
 public:
  RootKeyReplacement(Output& output, const RootKeyOptions& options, ClusterTarget target)
      : output_(output), options_(options), target_(std::move(target)) {}

  Result<void> run();

 private:
  Result<void> look();
  Result<void> check_existing_key() const;
  Result<void> choose_recovery_file();
  Result<void> choose_present_key();
  Result<void> write_next_key();
  Task<Result<void>> enter_as_server(RootKeySession session);
  Task<Result<void>> check_present_key(RootKeySession session);
  Task<Result<void>> change(RootKeySession session);
  Task<Result<void>> finish(Env& env, nodes::SecurityAdmin& admin);
  Result<void> log_in();
  bool is_repeated() const { return report_.keys().current == identity_of(next_.key); }

  Output& output_;
  const RootKeyOptions& options_;
  const ClusterTarget target_;
  std::shared_ptr<trust::Trust> server_;  // a metadata server's credentials, set with --data
  nodes::RootKeyReport report_;           // the cluster's root keys before the replacement
  std::optional<FoundRootKey> present_;
  RootKey next_;  // the new root key; not saved yet if its `made` is set
  std::filesystem::path recovery_file_;
};

Result<void> RootKeyReplacement::look() {
  std::vector<RootKey> keys;
  if (!options_.root_key.empty()) {
    TRY(given, find_root_key(options_.root_key, target_, {}));
    keys.push_back(given.root);
  }
  const bool exists = file_exists(options_.file);
  if (exists) {
    TRY(written, read_root_key(options_.file));
    keys.push_back(written);
  } else if (options_.existing) {
    return fail(Code::kNotFound, "there is no {}; without --existing a new key is made",
                options_.file);
  }
  if (!options_.data.empty()) {
    TRY(server, trust_of_metadata_server(options_.data));
    server_ = std::move(server);
  }
  auto report = server_ ? root_key_report(target_, server_) : first_report(target_, keys);
  if (!report && options_.lost && !server_ && report.error().is(Code::kDenied))
    report.error().message +=
        "; without the root key, give a metadata server's directory as --data";
  TRY_VOID(report);
  report_ = *std::move(report);
  next_ = exists ? keys.back()
                 : RootKey{.key = new_root_key(),
                           .made = true,
                           .secure = report_.authority.has_value(),
                           .cluster = report_.cluster};
  TRY_VOID(nodes::check_replaceable(report_, access_key_of(next_.key)));
  return exists ? check_existing_key() : Result<void>();
}

// Accepts an existing file as the new key only with --existing, or if an earlier run wrote it.
Result<void> RootKeyReplacement::check_existing_key() const {
  const bool was_begun =
      report_.recorded.current || !report_.trusted.old.empty() || !options_.root_key.empty();
  if (is_repeated() && was_begun) return {};
  TRY_VOID(next_.check_made_for(report_.cluster, options_.file));
  if (options_.existing || (next_.cluster && !report_.keys().counts(identity_of(next_.key))))
    return {};
  return fail(Code::kExists,
              "{} holds a key already, and is never overwritten; name a new file, or add "
              "--existing to make that key the root key",
              options_.file);
}

Result<void> RootKeyReplacement::choose_recovery_file() {
  if (!report_.authority) {
    if (options_.recovery_file.empty()) return {};
    return fail(Code::kInvalid, "an open cluster has no recovery file; leave out --recovery-file");
  }
  recovery_file_ = options_.recovery_file;
  if (recovery_file_.empty())
    recovery_file_ =
        std::filesystem::path(options_.file).replace_extension().concat("-recovery.json");
  const auto resolved = resolved_key_path(recovery_file_);
  if (resolved == resolved_key_path(options_.file))
    return fail(Code::kInvalid, "the root key and the recovery file need a file each");
  // Check now that the file can be created, since it is written only after the cluster has changed.
  if (!file_exists(recovery_file_)) {
    if (::access(resolved.parent_path().c_str(), W_OK | X_OK) == 0) return {};
    return fail_errno(errno, fmt::format("cannot write {}", recovery_file_.string()));
  }
  const auto written = RecoveryFile::read(recovery_file_);
  if (written && written->root == next_.key) return {};
  return fail(Code::kExists, "{} exists, and is never overwritten; name a new --recovery-file",
              recovery_file_.string());
}

// Finds the current root key. It is used even with --lost, since it can decrypt the users' secrets.
Result<void> RootKeyReplacement::choose_present_key() {
  const auto found = find_root_key(options_.root_key, target_, report_);
  if (found) present_ = *found;
  if (present_ || options_.lost || is_repeated()) return {};
  return fail(found.error().code, "{}. If every copy is lost, add --lost", found.error().message);
}

Result<void> RootKeyReplacement::write_next_key() {
  return std::exchange(next_.made, false) ? next_.write(options_.file) : Result<void>();
}

Task<Result<void>> RootKeyReplacement::enter_as_server(RootKeySession session) {
  print_plan(output_,
             {.lines = {"a metadata server's key brings in a new root key; the old key counts "
                        "until it is retired",
                        "users keep their rights and native logins; their keys for S3 open only "
                        "with the old root key"},
              .locked_out = {}},
             options_.step.dry_run);
  if (options_.step.dry_run) co_return Result<void>();
  CO_TRY_VOID(write_next_key());
  co_return co_await session.calls.replace(report_, next_.key.id, next_.key.secret);
}

// Checks the old root key. A key that the cluster rejects may still decrypt users' secrets, after
// an import or after it was declared lost.
Task<Result<void>> RootKeyReplacement::check_present_key(RootKeySession session) {
  if (!present_) co_return Result<void>();
  const auto checked = co_await check_found_key(session, *present_);
  if (checked || !checked.error().is(Code::kDenied)) co_return checked;
  if (options_.lost || (is_repeated() && options_.root_key.empty())) {
    present_.reset();
    co_return Result<void>();
  }
  nodes::SecretStore secrets(session.env, session.client, access_key_of(present_->root.key));
  CO_TRY(found, co_await secrets.scan_secrets());
  co_return is_repeated() && found.readable > 0 ? Result<void>() : checked;
}

Task<Result<void>> RootKeyReplacement::change(RootKeySession session) {
  CO_TRY_VOID(co_await check_present_key(session));
  const nodes::AccessKey present =
      present_ ? access_key_of(present_->root.key) : nodes::AccessKey();
  const nodes::AccessKey next = access_key_of(next_.key);
  CO_TRY(plan, co_await session.change.plan_replacement(present, next));
  if (server_) plan.lines.erase(plan.lines.begin());  // enter_as_server() already printed this step
  print_plan(output_, plan, options_.step.dry_run);
  if (options_.step.dry_run) co_return Result<void>();
  CO_TRY_VOID(write_next_key());
  co_return co_await session.change.replace(present, next);
}

// Saves the new root key as this machine's login, unless the login is an ordinary user's.
Result<void> RootKeyReplacement::log_in() {
  auto profile = root_profile(target_, report_, next_.key);
  const auto file = find_login(report_.cluster, {});
  if (!profile || (!file && target_.local)) return {};
  if (file) {
    TRY(before, Profile::read(*file));
    if (!report_.trusted.counts(identity_of(key_in(before)))) return {};
    profile->servers = before.servers;
  }
  TRY(saved, save_login(*profile));
  output_.object({{"profile", saved.string()}});
  output_.line(fmt::format("you are logged in with the new root key, in {}", saved.string()));
  return {};
}

Task<Result<void>> RootKeyReplacement::finish(Env& env, nodes::SecurityAdmin& admin) {
  output_.object({{"root_key", options_.file}, {"access_key", next_.key.id}});
  output_.line(options_.file +
               (is_repeated()
                    ? " holds the same root key as before; for another key, name a new file"
                    : " holds the new root key"));
  std::optional<RecoveryFile> recovery;
  if (report_.authority) {
    CO_TRY_VOID(co_await wait_for_authority(env, admin));
    CO_TRY(foundation, co_await admin.bootstrap_secrets());
    CO_TRY(keys, trust::root_keys_of(next_.key.id, next_.key.secret, foundation.fingerprint()));
    foundation.root_keys = std::move(keys);
    recovery = {.cluster = report_.cluster, .foundation = std::move(foundation), .root = next_.key};
    CO_TRY_VOID(write_or_confirm(*recovery, recovery_file_));
    output_.object({{"recovery_file", recovery_file_.string()}});
    output_.line(fmt::format("{} holds all keys of this cluster: move it to a safe place",
                             recovery_file_.string()));
  }
  if (target_.local)
    CO_TRY_VOID(
        adopt_root_key(*target_.local, next_, recovery, root_profile(target_, report_, next_.key)));
  CO_TRY_VOID(log_in());
  output_.line(
      fmt::format("next: restart each gateway with the new key; then: dogfs admin root-key retire "
                  "--root-key {}",
                  as_shell_word(options_.file)));
  co_return co_await wait_until_followed(env, admin, output_, options_.no_wait || !recovery);
}

Result<void> RootKeyReplacement::run() {
  TRY_VOID(look());
  TRY_VOID(choose_recovery_file());
  TRY_VOID(choose_present_key());
  const bool has_right = present_ && report_.trusted.counts(identity_of(present_->root.key));
  if (server_) {
    TRY_VOID(ask_root_keys(target_, server_,
                           [this](RootKeySession session) { return enter_as_server(session); }));
    if (options_.step.dry_run) return {};
  } else if (report_.authority && !has_right && !is_repeated()) {
    return fail(
        Code::kDenied,
        "this takes the cluster's root key: name its file or the recovery file with --root-key. If "
        "every copy is lost, give --lost with a metadata server's directory as --data");
  }
  TRY(trust, trust_of(root_profile(target_, report_, has_right ? present_->root.key : next_.key)));
  TRY_VOID(
      ask_root_keys(target_, trust, [this](RootKeySession session) { return change(session); }));
  if (options_.step.dry_run) return {};
  return ask_security(target_, trust,
                      [this](Env& env, nodes::SecurityAdmin& admin) { return finish(env, admin); });
}

}  // namespace

Result<void> replace_root_key(Output& output, const RootKeyOptions& options) {
  if (options.file.empty()) return fail(Code::kInvalid, "name a file for the new root key");
  if (options.lost && !options.root_key.empty())
    return fail(Code::kInvalid, "give --root-key or --lost, not both");
  if (!options.lost && !options.data.empty())
    return fail(Code::kInvalid, "--data goes with --lost");
  TRY(target, find_cluster(options.cluster));
  return RootKeyReplacement(output, options, std::move(target)).run();
}

}  // namespace dogfs::tool
