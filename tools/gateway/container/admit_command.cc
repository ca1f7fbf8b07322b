// `dogfs container admit`: writes the admission file of each server that has no certificate
// (tools/dogfs/server/admission_file.h). It may be repeated and cut off at any time.

#include <algorithm>
#include <memory>

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "core/base/outcome.h"
#include "nodes/gateway/auth/users.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/context.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/local_cluster/recovery_file.h"
#include "tools/dogfs/master_key/master_key_location.h"
#include "tools/dogfs/server/admission_file.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/security_session.h"
#include "tools/gateway/container/container_commands.h"
#include "tools/gateway/container/recovery_store.h"
#include "tools/gateway/container/retry_pause.h"
#include "tools/gateway/container/root_profile.h"
#include "tools/gateway/container/short_exchange.h"

namespace dogfs::tool {
namespace {

constexpr Duration kAdmissionLifetime = std::chrono::hours(1);
constexpr const char* kMetricsUser = "prometheus";

struct AdmitRequest {
  std::string cluster;
  std::string meta;
  std::string chunk;
  std::optional<uint64_t> id;
  std::string root_key;
  RecoveryStore recovery;
  std::string master_key_file;
  std::string profile_file;
  std::string metrics_secret_file;
  bool restore = false;
};

struct ServerVolume {
  std::string path;
  trust::Role role = trust::Role::kChunk;
  bool is_first = false;  // the volume of the server that creates the cluster

  std::string admission_file() const { return path + "/admission"; }
  // Holds the new recovery file until it is also saved in the RecoveryStore.
  std::string pending_file() const { return path + "/admission.pending"; }
  bool is_member() const { return has_certificate(path + "/server"); }
  bool needs_token() const { return !is_member() && !may_create_cluster(admission_file()); }
};

Result<std::vector<ServerVolume>> volumes_to_admit(const AdmitRequest& request) {
  std::vector<ServerVolume> volumes;
  for (const auto& path : list_items(request.meta))
    volumes.push_back(
        {path, trust::Role::kMetadata, volumes.empty() && request.id.value_or(1) == 1});
  for (const auto& path : list_items(request.chunk)) volumes.push_back({path});
  if (volumes.empty())
    return fail(Code::kInvalid, "give the servers' volumes with --meta or --chunk");
  const bool has_first = volumes.front().is_first;
  if (has_first && request.recovery.file.empty() == request.recovery.secret.empty())
    return fail(Code::kInvalid, "give one of --recovery-file and --recovery-secret");
  if (request.restore && !has_first)
    return fail(Code::kInvalid, "--restore needs the volume of metadata server 1");
  for (const ServerVolume& volume : volumes) {
    if (!file_exists(volume.path))
      return fail(Code::kNotFound, "there is no {}; mount the server's volume there", volume.path);
    if (::eaccess(volume.path.c_str(), R_OK | W_OK | X_OK) != 0)
      return fail(Code::kDenied,
                  "user {0} cannot write to {1}; mount the volume for writing, and give it to that "
                  "user with chown {0} or with fsGroup",
                  ::geteuid(), volume.path);
  }
  return volumes;
}

class ServerAdmitter {
 public:
  ServerAdmitter(Context context, AdmitRequest request, ClusterTarget target,
                 std::vector<ServerVolume> volumes)
      : env_(context.env),
        client_(context.client),
        output_(context.output),
        request_(std::move(request)),
        target_(std::move(target)),
        volumes_(std::move(volumes)) {}

  Task<Result<void>> run() {
    if (volumes_.front().is_first && volumes_.front().needs_token())
      CO_TRY_VOID(co_await admit_first(volumes_.front()));
    // In a restore, admit no further servers: the metadata must be imported first.
    if (request_.restore) co_return Result<void>();
    for (RetryPause patience(env_, output_); has_work();) {
      CO_TRY(profile, root_profile(request_.root_key, target_.metadata));
      CO_TRY(trust, trust_of(profile));
      if (env_.trust() == nullptr) env_.set_trust(std::move(trust));
      auto done = co_await with_security_admin(
          env_, target_.client_options(),
          [&](Env&, nodes::SecurityAdmin& admin) { return ask_cluster(admin, profile); });
      if (done) break;
      if (!is_transient(done.error())) co_return done;
      co_await patience.pause(explained(done.error()));
    }
    output_.line("all servers are admitted");
    co_return Result<void>();
  }

 private:
  static bool is_wanted(const std::string& file) { return !file.empty() && !file_exists(file); }

  bool has_work() const {
    return std::ranges::any_of(volumes_, &ServerVolume::needs_token) ||
           is_wanted(request_.profile_file) || is_wanted(request_.metrics_secret_file);
  }

  Error explained(Error error) const {
    if (volumes_.front().is_first && volumes_.front().needs_token())
      error.message += fmt::format(
          ". {} is empty, but {} says that the cluster was created, so no other cluster is "
          "created. If all metadata servers are lost, see --restore. To start over, delete all "
          "volumes and keys",
          volumes_.front().path, request_.recovery.name());
    return error;
  }

  void report(const ServerVolume& volume, const std::string& admission) {
    output_.object({{"volume", volume.path}, {"admission", admission}});
    output_.line(fmt::format("{}: {}", volume.path, admission));
  }

  // Lets the first server create the cluster. If the cluster exists, does nothing: that server then
  // needs a join token like any other.
  Task<Result<void>> admit_first(ServerVolume volume) {
    CO_TRY(stored, co_await request_.recovery.read(env_));
    const std::string pending = volume.pending_file();
    const bool was_cut_off = stored && read_small_file(pending).value_or("") == *stored;
    if (stored && !was_cut_off && !request_.restore) co_return Result<void>();
    if (!stored && request_.restore)
      co_return fail(Code::kNotFound, "--restore needs the recovery file; put a copy into {}",
                     request_.recovery.name());
    CO_TRY_VOID(co_await check_no_server_is_left());
    CO_TRY(text, stored ? *stored : new_recovery_text());
    CO_TRY_VOID(write_secret_file(pending, text, Existing::kReplace));
    CO_TRY_VOID(RecoveryFile::read(pending));
    if (!stored) CO_TRY_VOID(co_await request_.recovery.write(env_, text));
    if (::rename(pending.c_str(), volume.admission_file().c_str()) != 0)
      co_return fail_errno(errno, "cannot write " + volume.admission_file());
    report(volume, request_.restore ? "creates the cluster again" : "creates the cluster");
    co_return Result<void>();
  }

  // Fails if a server already belongs to a cluster: it has a certificate, or it listens. In a
  // restore, surviving chunk servers are allowed.
  Task<Result<void>> check_no_server_is_left() {
    std::string left;
    for (const ServerVolume& volume : volumes_)
      if (volume.is_member() && (!request_.restore || volume.role == trust::Role::kMetadata))
        left = volume.path;
    for (const Address& address : target_.metadata)
      if (left.empty() && co_await accepts_connections(env_, address)) left = address.to_string();
    if (left.empty()) co_return Result<void>();
    co_return fail(
        Code::kExists, "no cluster is created, because {} belongs to a cluster; {}", left,
        request_.restore ? "leave --restore out"
                         : "put that cluster's recovery file into " + request_.recovery.name());
  }

  Result<std::string> new_recovery_text() const {
    if (is_wanted(request_.master_key_file)) TRY_VOID(add_master_key(request_.master_key_file));
    if (is_wanted(request_.root_key)) {
      const RootKey fresh{.key = new_root_key(), .secure = true};
      TRY_VOID(fresh.write(request_.root_key));
    }
    TRY(root, root_profile(request_.root_key, {}));
    TRY(recovery, RecoveryFile::make({}, {root.credentials.access_key, root.credentials.secret}));
    return recovery.text();
  }

  Task<Result<void>> ask_cluster(nodes::SecurityAdmin& admin, Profile profile) {
    CO_TRY(security, co_await admin.report());
    if (security.state.version == 0)
      co_return fail(Code::kUnavailable, "the cluster has no authority yet");
    for (; admitted_ < volumes_.size(); ++admitted_) {
      const ServerVolume& volume = volumes_[admitted_];
      if (!volume.needs_token()) continue;
      CO_TRY(token, co_await admin.create_token(volume.role, kAdmissionLifetime));
      CO_TRY_VOID(
          write_secret_file(volume.admission_file(), token.text() + '\n', Existing::kReplace));
      report(volume, "joins with a token");
    }
    profile.cluster = security.cluster;
    if (is_wanted(request_.profile_file))
      CO_TRY_VOID(write_secret_file(request_.profile_file, profile.text(), Existing::kRefuse));
    if (is_wanted(request_.metrics_secret_file))
      CO_TRY_VOID(co_await add_metrics_key(profile, trust::RootKeys::of(security.state)));
    co_return Result<void>();
  }

  // Creates the access key for Prometheus. The file is written last, so a key from an earlier
  // attempt is replaced. All users may read the file, since Prometheus runs as a user of its own;
  // only its container mounts that volume.
  Task<Result<void>> add_metrics_key(Profile root, trust::RootKeys trusted) {
    nodes::Users users(env_, client_, root.credentials.secret, root.credentials.access_key);
    users.secrets().assume_root_keys(trusted);
    if (const auto added = co_await users.add_user(kMetricsUser, "");
        !added && !added.error().is(Code::kExists))
      co_return fail(added.error());
    CO_TRY_VOID(co_await users.change_user(kMetricsUser,
                                           [](nodes::User& user) { user.policies = {"metrics"}; }));
    if (const auto gone = co_await users.remove_key(kMetricsUser);
        !gone && !gone.error().is(Code::kNotFound))
      co_return gone;
    const nodes::AccessKey key{kMetricsUser, new_root_key().secret};
    CO_TRY_VOID(co_await users.add_key(kMetricsUser, key));
    co_return replace_file(request_.metrics_secret_file, key.secret + '\n');
  }

  Env& env_;
  nodes::Client& client_;
  Output& output_;
  const AdmitRequest request_;
  const ClusterTarget target_;
  const std::vector<ServerVolume> volumes_;
  size_t admitted_ = 0;  // the volumes before this index need no further token
};

Task<Result<void>> admit_servers(Context context, AdmitRequest request, ClusterTarget target) {
  CO_TRY(volumes, volumes_to_admit(request));
  ServerAdmitter admitter(context, std::move(request), std::move(target), std::move(volumes));
  co_return co_await admitter.run();
}

}  // namespace

void add_admit_command(CLI::App& container, Output& output) {
  const auto request = std::make_shared<AdmitRequest>();
  Command command(container, "admit", "Let new servers create or join a secure cluster");
  add_session_options(command.app(), output, request->cluster);
  command
      .option("--meta", request->meta,
              "Volumes of metadata servers, separated by commas. Each has the data directory "
              "`server`, and gets the file `admission`")
      .option("--chunk", request->chunk, "Volumes of chunk servers, likewise")
      .number("--id", request->id,
              "Number of the first server in --meta. Server 1 creates the cluster [default: 1]")
      .option("--root-key", request->root_key,
              "File with the root key; made for a new cluster if it is missing")
      .option("--recovery-file", request->recovery.file,
              "Gets the recovery file of a new cluster. While it exists, no cluster is created")
      .option("--recovery-secret", request->recovery.secret,
              "Secret of Kubernetes in place of that file")
      .option("--master-key-file", request->master_key_file,
              "Master key file; created for a new cluster if it is missing")
      .option("--profile-file", request->profile_file,
              "Gets a profile with the root key if it is missing")
      .option("--metrics-secret-file", request->metrics_secret_file,
              "Gets the secret of the access key `prometheus` if it is missing")
      .flag("--restore", request->restore,
            "All metadata servers are lost: server 1 creates the cluster again from its recovery "
            "file, for dogfs admin import")
      .on_run([&output, request] {
        const auto target = find_cluster(request->cluster);
        if (!target) return output.error(target.error());
        run_command(output, *target, std::nullopt, [&](Env& env, nodes::Client& client) {
          return admit_servers({env, client, output}, *request, *target);
        });
      });
}

}  // namespace dogfs::tool
