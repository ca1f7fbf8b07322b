#include "tools/dogfs/server/server_trust.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include "core/trust/changes.h"
#include "nodes/metadata/membership/group_recovery.h"
#include "nodes/server/trust_file.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/local_cluster/recovery_file.h"
#include "tools/dogfs/server/server_config.h"

namespace dogfs::tool {
namespace {

void warn_if_exposed(const std::string& file, ServerConfig& config) {
  using std::filesystem::perms;
  std::error_code error;
  if ((std::filesystem::status(file, error).permissions() & perms::others_read) != perms::none)
    config.warnings.push_back(
        fmt::format("all users may read {0}; close it: chmod 600 {0}", as_shell_word(file)));
}

Result<void> apply_token(const TrustSettings& settings, bool metadata, ServerConfig& config) {
  std::string text = settings.token;
  if (!settings.token_file.empty()) {
    auto read = read_small_file(settings.token_file);
    const bool has_key = has_own_key(config.data_directory) ||
                         std::ranges::any_of(config.more_directories, has_own_key);
    if (!read && read.error().is(Code::kNotFound) && has_key) return {};
    if (!read) return fail(read.error().in("the token file"));
    warn_if_exposed(settings.token_file, config);
    text = *std::move(read);
  }
  const auto token = trust::JoinToken::parse(text);
  if (!token)
    return fail(token.error().in(settings.token.empty() ? settings.token_file : "--token"));
  if ((token->role == trust::Role::kMetadata) != metadata)
    return fail(Code::kInvalid,
                "this token is for a {} server; make the right one with: dogfs admin token create "
                "--role {}",
                metadata ? "chunk" : "metadata", metadata ? "meta" : "chunk");
  // Use the token's addresses only if server.json has none: they are stale in a copied cluster.
  if (config.metadata.empty())
    for (const Address& server : token->servers)
      if (std::ranges::count(config.seeds, server) == 0) config.seeds.push_back(server);
  config.trust.token = *token;
  return {};
}

Result<void> make_recovery_file(const std::string& file, const ServerConfig& config) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(config.data_directory, error), end;
       !error && entry != end; entry.increment(error))
    if (entry->path().filename() != "lost+found")
      return fail(Code::kInvalid,
                  "--secure creates a new cluster, and {} is not empty; to make a running cluster "
                  "secure, see: dogfs admin security",
                  config.data_directory);
  TRY(recovery, RecoveryFile::make(config.founds, new_root_key()));
  return recovery.write(file);
}

Result<void> apply_recovery(const TrustSettings& settings, ServerConfig& config) {
  const std::string& file = settings.recovery_file;
  if (!file_exists(file) && has_own_key(config.data_directory)) return {};
  if (!file_exists(file) && settings.secure) {
    TRY_VOID(make_recovery_file(file, config));
    config.warnings.push_back(fmt::format(
        "{0} is new and holds all keys of this cluster. Log in with: dogfs login --root-key {0}; "
        "then move the file to a safe place",
        as_shell_word(file)));
  } else if (settings.secure && !has_own_key(config.data_directory)) {
    config.warnings.push_back(
        fmt::format("{} exists already, so its cluster is brought back with its keys; a new "
                    "cluster needs another --recovery-file",
                    file));
  }
  TRY(recovery, RecoveryFile::read(file));
  warn_if_exposed(file, config);
  const ClusterId meant = config.cluster ? config.cluster : config.founds;
  if (meant && meant != recovery.cluster)
    return fail(Code::kInvalid, "{} is the recovery file of cluster {:016x}, not of {:016x}", file,
                recovery.cluster.value, meant.value);
  const auto own = read_own_key(config.data_directory);
  if (own && own->cluster_secret && own->cluster_secret != recovery.foundation.secret)
    return fail(Code::kInvalid,
                "{} is the recovery file of another cluster than the one in {}; leave it out, or "
                "give the right file",
                file, config.data_directory);
  config.founds = recovery.cluster;
  config.recovery_file = file;
  config.trust.foundation = std::move(recovery.foundation);
  return {};
}

}  // namespace

bool has_own_key(const std::string& data_directory) {
  return file_exists(std::filesystem::path(data_directory) / "trust");
}

Result<trust::ServerCredentials> read_own_key(const std::string& data_directory) {
  const std::string path = std::filesystem::path(data_directory) / "trust";
  const std::ifstream file(path, std::ios::binary);
  if (!file) return fail_errno(errno, fmt::format("cannot read the server's key {}", path));
  std::ostringstream bytes;
  bytes << file.rdbuf();
  auto own = nodes::TrustFile::decode(bytes.view());
  if (!own) return fail(own.error().in(path));
  return own;
}

Result<void> apply_trust(const TrustSettings& settings, bool metadata, ServerConfig& config) {
  const int given = int{!settings.token.empty()} + int{!settings.token_file.empty()} +
                    int{!settings.recovery_file.empty()};
  if (given > 1) return fail(Code::kInvalid, "give one of a token, its file and a recovery file");
  if (settings.secure && settings.recovery_file.empty())
    return fail(Code::kInvalid, "--secure needs --recovery-file: the place for the cluster's keys");
  if (given == 0) return {};
  if (!settings.recovery_file.empty()) return apply_recovery(settings, config);
  return apply_token(settings, metadata, config);
}

Task<Result<void>> check_recovery_file(Env& env, ServerConfig& config) {
  if (!config.trust.foundation) co_return Result<void>();
  trust::BootstrapSecrets& foundation = *config.trust.foundation;
  nodes::TrustFile file([&env] { return std::vector<nodes::TrustFile::Directory>{{&env, ""}}; });
  if (const auto own = co_await file.read(); own && *own && !(*own)->chain.empty())
    co_return Result<void>();
  // Skip the check if the log is unreadable; the server reports that when it starts.
  const auto state = co_await nodes::read_stored_trust(env);
  if (!state || state->authorities.empty()) co_return Result<void>();
  if (const auto counts = trust::check_still_counts(foundation, *state); !counts)
    co_return fail(Code::kDenied,
                   "{} cannot give this server a key: {}. Nothing was changed. Give the cluster's "
                   "newest recovery file, or start the server with a new --token",
                   config.recovery_file, counts.error().message);
  const auto is_root = [&](const trust::ClientKey& root) {
    return state->root_keys.contains(root.key);
  };
  if (std::ranges::all_of(foundation.root_keys, is_root)) co_return Result<void>();
  // Only warn: failing would keep the cluster down if its owner has no newer recovery file.
  env.log().warning(
      "the root key in {} is not the cluster's, and is ignored; write a new file with: dogfs admin "
      "security recovery-file FILE",
      config.recovery_file);
  foundation.root_keys.clear();
  for (const auto& [key, root] : state->root_keys) foundation.root_keys.push_back(root);
  co_return Result<void>();
}

}  // namespace dogfs::tool
