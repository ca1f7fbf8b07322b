#include "tools/dogfs/security/security_view.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/trust/root_keys.h"
#include "tools/dogfs/cli/entry_text.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/table.h"

namespace dogfs::tool {
namespace {

using nodes::SecurityReport;

// As --role takes it.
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

std::string_view standing_word(const trust::ServerKey& key) {
  switch (key.standing) {
    case trust::Standing::kIssued: return "issued";
    case trust::Standing::kConfirmed: return key.renew ? "renewing" : "valid";
    case trust::Standing::kReplaced: return "replaced";
    case trust::Standing::kRevoked: return "revoked";
  }
  return "";
}

std::vector<std::string> open_doors(const SecurityReport& report) {
  std::vector<std::string> open;
  if (report.state.mode != trust::Mode::kRequire)
    open.emplace_back("whoever reaches a server may read, change and delete everything");
  if (report.state.fingerprints().size() > 1)
    open.emplace_back("an old authority still counts, and so does its recovery file");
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

void add_servers(const SecurityReport& report, Table& table, nlohmann::json& json) {
  size_t certified = 0;
  std::vector<std::string> remarks;
  for (const auto& server : report.servers) {
    json["servers"].push_back({{"name", server.name},
                               {"role", role_word(server.role)},
                               {"certified", server.certified},
                               {"renewing", server.renewing},
                               {"current", server.current}});
    certified += server.certified ? 1 : 0;
    const char* const remark = !server.certified ? "has no certificate"
                               : server.renewing ? "is replacing its key"
                               : !server.current ? "has not heard of the last change"
                                                 : nullptr;
    if (remark != nullptr) remarks.push_back(printable(server.name) + " " + remark);
  }
  if (report.state.version == 0) return;
  table.add({"servers", fmt::format("{} of {} have a certificate; certificates do not expire",
                                    certified, report.servers.size())});
  for (const std::string& remark : remarks) table.add({"", remark});
}

void add_tokens(const SecurityReport& report, Table& table, nlohmann::json& json) {
  std::vector<uint64_t> left;
  for (const auto& [digest, token] : report.state.tokens)
    if (token_state(token, report) == "unused") left.push_back(seconds_left(token, report));
  json["unused_tokens"] = left.size();
  if (left.empty()) return;
  table.add({"tokens", fmt::format("{} unused; all expire within {}", left.size(),
                                   seconds_in_words(std::ranges::max(left)))});
}

void add_callers(const SecurityReport& report, Table& table, nlohmann::json& json) {
  for (const auto& caller : report.callers) {
    const auto ago = static_cast<uint64_t>(caller.ago / 1s);
    json["unproven_callers"].push_back({{"host", caller.host},
                                        {"has_key", caller.has_key},
                                        {"requests", caller.requests},
                                        {"seconds_ago", ago}});
    table.add({"caller", fmt::format("{} sent {} {}, the last {} ago", printable(caller.host),
                                     counted(caller.requests, "request"),
                                     caller.has_key ? "with an unknown key" : "without a key",
                                     seconds_in_words(ago))});
  }
}

}  // namespace

void show_security(Output& output, const SecurityReport& report) {
  const auto none = nlohmann::json::array();
  const std::string_view mode = trust::mode_name(report.state.mode);
  const std::string next = next_command(report);
  nlohmann::json json{{"cluster", fmt::format("{:016x}", report.cluster.value)},
                      {"mode", mode},
                      {"settled", report.settled()},
                      {"authorities", none},
                      {"servers", none},
                      {"unproven_callers", none},
                      {"open", open_doors(report)},
                      {"next", next}};
  Table table({{}, {}});
  table.add({"mode", std::string(mode)});
  for (const auto& fingerprint : report.state.fingerprints()) {
    json["authorities"].push_back(trust::fingerprint_text(fingerprint));
    table.add({"authority", trust::fingerprint_text(fingerprint)});
  }
  add_servers(report, table, json);
  add_tokens(report, table, json);
  add_callers(report, table, json);
  for (const std::string& door : open_doors(report)) table.add({"open", door});
  if (next.empty())
    table.add({"open", "nothing"});
  else
    table.add({"next", next});
  output.object(json);
  table.print(output);
}

void show_tokens(Output& output, const SecurityReport& report) {
  Table table({{"ID"}, {"ROLE"}, {"STATE"}, {"DETAIL"}});
  for (const auto& [digest, token] : report.state.tokens) {
    const auto& servers = report.state.servers;
    const auto user = token.used_by ? servers.find(*token.used_by) : servers.end();
    const std::string used_by = user == servers.end() ? "" : user->second.name;
    const std::string_view state = token_state(token, report);
    output.object({{"id", trust::token_id(digest)},
                   {"role", role_word(token.role)},
                   {"state", state},
                   {"seconds_left", seconds_left(token, report)},
                   {"used_by", used_by}});
    table.add({trust::token_id(digest), std::string(role_word(token.role)), std::string(state),
               state == "unused" ? "expires in " + seconds_in_words(seconds_left(token, report))
                                 : printable(used_by)});
  }
  if (!table.empty()) table.print(output);
}

void show_certificates(Output& output, const SecurityReport& report) {
  std::vector<std::pair<crypto::Key, trust::ServerKey>> keys(report.state.servers.begin(),
                                                             report.state.servers.end());
  std::ranges::sort(keys, {}, [](const auto& row) { return std::tie(row.second.name, row.first); });
  Table table({{"SERVER"}, {"ROLE"}, {"STATE"}, {"KEY"}});
  for (const auto& [key, server] : keys) {
    const std::string fingerprint = trust::fingerprint_text(trust::fingerprint_of(key));
    output.object({{"server", server.name},
                   {"id", server.node.value},
                   {"role", role_word(server.role)},
                   {"state", standing_word(server)},
                   {"key", fingerprint},
                   {"by_token", server.by_token}});
    table.add({printable(server.name), std::string(role_word(server.role)),
               std::string(standing_word(server)), fingerprint});
  }
  if (!table.empty()) table.print(output);
}

}  // namespace dogfs::tool
