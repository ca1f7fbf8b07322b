#include "tools/dogfs/server/secure_init.h"

#include <nlohmann/json.hpp>

#include "core/placement/policy.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/warning.h"
#include "tools/dogfs/session/security_session.h"

namespace dogfs::tool {
namespace {

constexpr Duration kFirstTokensLifetime = std::chrono::hours(1);
constexpr size_t kFurtherMetadataServers = 2;

struct FirstTokens {
  size_t chunk_servers = 0;  // 0: no tokens at all
  std::vector<std::string> metadata;
  std::vector<std::string> chunk;
};

Task<Result<void>> make_tokens(Env& env, nodes::SecurityAdmin& admin, FirstTokens& tokens) {
  CO_TRY_VOID(co_await wait_for_authority(env, admin));
  while (tokens.chunk_servers > 0 && tokens.metadata.size() < kFurtherMetadataServers) {
    CO_TRY(token, co_await admin.create_token(trust::Role::kMetadata, kFirstTokensLifetime));
    tokens.metadata.push_back(token.text());
  }
  while (tokens.chunk.size() < tokens.chunk_servers) {
    CO_TRY(token, co_await admin.create_token(trust::Role::kChunk, kFirstTokensLifetime));
    tokens.chunk.push_back(token.text());
  }
  co_return Result<void>();
}

void show_next_steps(Output& output, const FirstTokens& tokens, const std::string& root_key,
                     const Address& founder) {
  output.line("");
  output.line(
      "Start each further server with a token of its own. A token works once, for an hour.");
  output.line("dogfs meta:");
  for (const std::string& token : tokens.metadata) output.line("  DOGFS_TOKEN=" + token);
  output.line("dogfs chunk:");
  for (const std::string& token : tokens.chunk) output.line("  DOGFS_TOKEN=" + token);
  output.line(fmt::format("More tokens: dogfs admin token create --role chunk --cluster {}",
                          founder.to_string()));
  output.line(fmt::format("A gateway needs a copy of {}, as its --root-key.", root_key));
}

// Generates a root key, or reads a file that the user named. An existing default file is rejected,
// since it may belong to an earlier cluster.
Result<RootKey::KeyPair> key_for_new_cluster(const std::filesystem::path& file, bool named) {
  if (!file_exists(file)) return new_root_key();
  if (!named)
    return fail(Code::kExists,
                "{} exists, and may be the root key of another cluster; move it away, or name a "
                "new file with --root-key",
                file.string());
  TRY(root, read_root_key(file));
  TRY_VOID(root.check_made_for({}, file.string()));
  warn(fmt::format("the root key is taken from the existing {}; no other cluster should have it",
                   file.string()));
  return root.key;
}

Result<void> check_or_restore_key(const std::string& file, const RecoveryFile& recovery) {
  if (!file_exists(file)) return recovery.root_key().write(file);
  TRY(root, read_root_key(file));
  if (root.key == recovery.root) return {};
  return fail(Code::kInvalid,
              "{} and the recovery file hold different root keys; give the newest recovery file, "
              "or leave out --root-key",
              file);
}

}  // namespace

Result<SecureInit> SecureInit::prepare(const SecureInitOptions& options, ClusterId cluster) {
  SecureInit init;
  init.file_ = options.recovery_file.empty() ? kRecoveryFileName : options.recovery_file;
  if (file_exists(init.file_)) {
    TRY(recovery, RecoveryFile::read(init.file_));
    if (recovery.cluster != cluster)
      return fail(Code::kExists,
                  "{0} is the recovery file of cluster {1:016x}. To bring that cluster back, add "
                  "--cluster-id {1:016x}; for a new cluster, name another --recovery-file",
                  init.file_.string(), recovery.cluster.value);
    if (!options.root_key.empty()) TRY_VOID(check_or_restore_key(options.root_key, recovery));
    init.recovery_ = std::move(recovery);
    return init;
  }
  // Recreating a cluster needs its recovery file: a new CA would lock out its chunk servers.
  if (cluster)
    return fail(Code::kNotFound,
                "there is no {}; --cluster-id with --secure needs the --recovery-file of that "
                "cluster. Bring an open cluster back without --secure",
                init.file_.string());
  init.root_key_ = options.root_key.empty() ? kRootKeyName : options.root_key;
  TRY(root, key_for_new_cluster(init.root_key_, !options.root_key.empty()));
  auto recovery = RecoveryFile::make({}, root);
  if (!recovery) return fail(recovery.error().in(init.root_key_.string()));
  if (!file_exists(init.root_key_)) {
    TRY_VOID(recovery->root_key().write(init.root_key_));
    init.made_.push_back(init.root_key_);
  }
  const auto written = recovery->write(init.file_);
  if (!written) {
    init.withdraw();
    return fail(written.error());
  }
  init.made_.push_back(init.file_);
  init.recovery_ = *std::move(recovery);
  return init;
}

bool SecureInit::is_cluster_at(const ClusterTarget& target) const {
  const auto trust = trust_of(recovery_.profile({}));
  return made_.empty() && trust && security_report(target, *trust);
}

void SecureInit::withdraw() const {
  std::error_code error;
  for (const auto& file : made_) std::filesystem::remove(file, error);
}

Result<void> SecureInit::finish(Output& output, const ClusterTarget& target,
                                const std::string& policy) const {
  const Profile profile = recovery_.profile(target.metadata);
  const bool is_new = !root_key_.empty();
  if (is_new)
    output.line(
        fmt::format("{} holds all keys of this cluster: move it to a safe place", file_.string()));
  TRY(saved, save_login(profile));
  output.line(fmt::format("you are logged in with the root key, in {}", saved.string()));
  TRY(width, placement::Policy::parse(policy.empty() ? "rs-4-2" : policy));
  FirstTokens tokens{.chunk_servers = is_new ? width.width() : size_t{0}};
  TRY(trust, trust_of(profile));
  TRY_VOID(ask_security(target, trust, [&](Env& env, nodes::SecurityAdmin& admin) {
    return make_tokens(env, admin, tokens);
  }));
  output.object({{"cluster", fmt::format("{:016x}", recovery_.cluster.value)},
                 {"fingerprint", trust::fingerprint_text(recovery_.foundation.fingerprint())},
                 {"recovery_file", file_.string()},
                 {"root_key", root_key_.string()},
                 {"profile", saved.string()},
                 {"meta_tokens", tokens.metadata},
                 {"chunk_tokens", tokens.chunk}});
  if (is_new)
    show_next_steps(output, tokens, root_key_.string(), target.metadata.front());
  else
    output.line(
        "if the chunk servers do not join, this certificate authority may have been retired: begin "
        "again with the newest recovery file");
  return {};
}

}  // namespace dogfs::tool
