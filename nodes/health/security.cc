#include "nodes/health/security.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/trust/root_keys.h"
#include "nodes/client/security_admin.h"

namespace dogfs::nodes {
namespace {

// The role's name as the --role flag spells it.
std::string_view role_word(trust::Role role) {
  return role == trust::Role::kMetadata ? "meta" : "chunk";
}

uint64_t seconds_left(const trust::Token& token, const SecurityReport& report) {
  return static_cast<uint64_t>(
      std::max<int64_t>(token.expires.seconds() - report.now.seconds(), 0));
}

std::string_view token_state(const trust::Token& token, const SecurityReport& report) {
  if (token.used_by) return "used";
  return token.expires <= report.now ? "expired" : "unused";
}

std::string_view key_status_name(const trust::ServerKey& key) {
  switch (key.standing) {
    case trust::KeyStatus::kIssued: return "issued";
    case trust::KeyStatus::kConfirmed: return key.renew ? "renewing" : "valid";
    case trust::KeyStatus::kReplaced: return "replaced";
    case trust::KeyStatus::kRevoked: return "revoked";
  }
  return "";
}

std::vector<std::string> open_doors(const SecurityReport& report) {
  std::vector<std::string> open;
  if (report.state.mode != trust::Mode::kRequire)
    open.emplace_back("whoever reaches a server may read, change and delete everything");
  if (report.state.fingerprints().size() > 1)
    open.emplace_back("an old certificate authority is still trusted, and so is its recovery file");
  if (!trust::RootKeys::of(report.state).old.empty())
    open.emplace_back("an old root key still counts");
  return open;
}

std::string next_command(const SecurityReport& report) {
  if (report.state.mode == trust::Mode::kOff) return "dogfs admin security allow";
  if (report.state.mode == trust::Mode::kAllow) return "dogfs admin security require";
  if (!trust::RootKeys::of(report.state).old.empty()) return "dogfs admin root-key retire";
  return report.state.fingerprints().size() > 1 ? "dogfs admin authority retire" : "";
}

}  // namespace

nlohmann::json security_json(const SecurityReport& report) {
  const auto none = nlohmann::json::array();
  const auto is_unused = [&](const auto& row) {
    return token_state(row.second, report) == "unused";
  };
  nlohmann::json out{{"cluster", fmt::format("{:016x}", report.cluster.value)},
                     {"mode", trust::mode_name(report.state.mode)},
                     {"settled", report.settled()},
                     {"authorities", none},
                     {"servers", none},
                     {"unused_tokens", std::ranges::count_if(report.state.tokens, is_unused)},
                     {"unproven_callers", none},
                     {"open", open_doors(report)},
                     {"next", next_command(report)}};
  for (const auto& fingerprint : report.state.fingerprints())
    out["authorities"].push_back(trust::fingerprint_text(fingerprint));
  for (const auto& server : report.servers)
    out["servers"].push_back({{"name", server.name},
                              {"role", role_word(server.role)},
                              {"certified", server.certified},
                              {"renewing", server.renewing},
                              {"current", server.current}});
  for (const auto& caller : report.callers)
    out["unproven_callers"].push_back({{"host", caller.host},
                                       {"has_key", caller.has_key},
                                       {"requests", caller.requests},
                                       {"seconds_ago", caller.seconds_ago}});
  return out;
}

nlohmann::json tokens_json(const SecurityReport& report) {
  auto out = nlohmann::json::array();
  const auto& servers = report.state.servers;
  for (const auto& [digest, token] : report.state.tokens) {
    const auto user = token.used_by ? servers.find(*token.used_by) : servers.end();
    out.push_back({{"id", trust::token_id(digest)},
                   {"role", role_word(token.role)},
                   {"state", token_state(token, report)},
                   {"seconds_left", seconds_left(token, report)},
                   {"used_by", user == servers.end() ? "" : user->second.name}});
  }
  return out;
}

nlohmann::json certificates_json(const SecurityReport& report) {
  std::vector<std::pair<crypto::Key, trust::ServerKey>> keys(report.state.servers.begin(),
                                                             report.state.servers.end());
  std::ranges::sort(keys, {}, [](const auto& row) { return std::tie(row.second.name, row.first); });
  auto out = nlohmann::json::array();
  for (const auto& [key, server] : keys)
    out.push_back({{"server", server.name},
                   {"id", server.node.value},
                   {"role", role_word(server.role)},
                   {"state", key_status_name(server)},
                   {"key", trust::fingerprint_text(trust::fingerprint_of(key))},
                   {"by_token", server.by_token}});
  return out;
}

}  // namespace dogfs::nodes
