#include "tools/dogfs/security/security_view.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/health/security.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/table.h"

namespace dogfs::tool {
namespace {

using nodes::SecurityReport;

void add_servers(const SecurityReport& report, Table& table) {
  size_t certified = 0;
  std::vector<std::string> remarks;
  for (const auto& server : report.servers) {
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

void add_tokens(const SecurityReport& report, Table& table) {
  std::vector<uint64_t> left;
  for (const auto& token : tokens_json(report))
    if (token.at("state") == "unused") left.push_back(token.at("seconds_left").get<uint64_t>());
  if (left.empty()) return;
  table.add({"tokens", fmt::format("{} unused; all expire within {}", left.size(),
                                   seconds_in_words(std::ranges::max(left)))});
}

void add_callers(const SecurityReport& report, Table& table) {
  for (const auto& caller : report.callers) {
    table.add({"caller", fmt::format("{} sent {} {}, the last {} ago", printable(caller.host),
                                     counted(caller.requests, "request"),
                                     caller.has_key ? "with an unknown key" : "without a key",
                                     seconds_in_words(caller.seconds_ago))});
  }
}

}  // namespace

void show_security(Output& output, const SecurityReport& report) {
  const nlohmann::json json = security_json(report);
  const std::string next = json.value("next", "");
  Table table({{}, {}});
  table.add({"mode", json.value("mode", "")});
  for (const auto& authority : json.at("authorities"))
    table.add({"authority", authority.get<std::string>()});
  add_servers(report, table);
  add_tokens(report, table);
  add_callers(report, table);
  for (const auto& door : json.at("open")) table.add({"open", door.get<std::string>()});
  if (next.empty())
    table.add({"open", "nothing"});
  else
    table.add({"next", next});
  output.object(json);
  table.print(output);
}

void show_tokens(Output& output, const SecurityReport& report) {
  Table table({{"ID"}, {"ROLE"}, {"STATE"}, {"DETAIL"}});
  for (const auto& token : tokens_json(report)) {
    output.object(token);
    const std::string state = token.value("state", "");
    table.add({token.value("id", ""), token.value("role", ""), state,
               state == "unused" ? "expires in " + seconds_in_words(token.at("seconds_left"))
                                 : printable(token.value("used_by", ""))});
  }
  if (!table.empty()) table.print(output);
}

void show_certificates(Output& output, const SecurityReport& report) {
  Table table({{"SERVER"}, {"ROLE"}, {"STATE"}, {"KEY"}});
  for (const auto& row : certificates_json(report)) {
    output.object(row);
    table.add({printable(row.value("server", "")), row.value("role", ""), row.value("state", ""),
               row.value("key", "")});
  }
  if (!table.empty()) table.print(output);
}

}  // namespace dogfs::tool
