#include "tools/dogfs/cluster_commands/cluster_tokens.h"

#include <algorithm>

#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/dogfs/session/security_session.h"

namespace dogfs::tool {
namespace {

constexpr Duration kLocalTokenLifetime = std::chrono::hours(1);

bool has_valid_key(const trust::State& state, const LocalNode& node) {
  return std::ranges::any_of(state.servers, [&](const auto& row) {
    return row.second.name == node.name && row.second.valid();
  });
}

Task<Result<void>> find_locked_out(Env& env, nodes::SecurityAdmin& admin,
                                   std::vector<LocalNode> nodes, std::set<std::string>& names) {
  CO_TRY(state, co_await wait_for_authority(env, admin));
  if (state.mode != trust::Mode::kRequire) co_return Result<void>();
  for (const LocalNode& node : nodes) {
    // Retiring a certificate authority erases its servers' records, so then assume an earlier key.
    const bool had_key = state.authorities.front().retired ||
                         std::ranges::any_of(state.servers, [&](const auto& row) {
                           return row.second.name == node.name;
                         });
    if (had_key && !has_valid_key(state, node)) names.insert(node.name);
  }
  co_return Result<void>();
}

Task<Result<void>> write_tokens(Env& env, nodes::SecurityAdmin& admin, LocalCluster cluster,
                                std::vector<LocalNode> nodes) {
  CO_TRY(state, co_await wait_for_authority(env, admin));
  if (state.mode == trust::Mode::kOff) co_return Result<void>();
  for (const LocalNode& node : nodes) {
    if (!needs_token(cluster, node) && has_valid_key(state, node)) continue;
    const auto role = node.metadata() ? trust::Role::kMetadata : trust::Role::kChunk;
    CO_TRY(token, co_await admin.create_token(role, kLocalTokenLifetime));
    std::error_code error;
    std::filesystem::create_directories(cluster.directory() / node.name, error);
    CO_TRY_VOID(
        write_secret_file(token_file(cluster, node), token.text() + '\n', Existing::kReplace));
  }
  co_return Result<void>();
}

}  // namespace

bool needs_token(const LocalCluster& cluster, const LocalNode& node) {
  if (!cluster.created_secure() && !file_exists(admin_profile_file(cluster))) return false;
  return !cluster.certifies_itself(node) &&
         !file_exists(cluster.directory() / node.name / "data" / "trust");
}

Result<std::set<std::string>> locked_out_servers(const LocalCluster& cluster,
                                                 const std::vector<LocalNode>& nodes) {
  std::set<std::string> names;
  TRY(profile, admin_profile(cluster));
  if (!profile || nodes.empty()) return names;
  TRY(trust, trust_of(profile));
  const auto asked =
      ask_security(ClusterTarget::of(cluster), trust, [&](Env& env, nodes::SecurityAdmin& admin) {
        return find_locked_out(env, admin, nodes, names);
      });
  if (!asked)
    return fail(asked.error().in("the metadata servers run, but do not tell whose keys are valid"));
  return names;
}

Result<void> hand_out_tokens(const LocalCluster& cluster, const std::vector<LocalNode>& nodes) {
  TRY(profile, admin_profile(cluster));
  if (!profile || nodes.empty()) return {};
  TRY(trust, trust_of(profile));
  const auto done =
      ask_security(ClusterTarget::of(cluster), trust, [&](Env& env, nodes::SecurityAdmin& admin) {
        return write_tokens(env, admin, cluster, nodes);
      });
  if (!done) return fail(done.error().in(fmt::format("no token for {}", nodes.front().name)));
  return {};
}

}  // namespace dogfs::tool
