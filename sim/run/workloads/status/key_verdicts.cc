#include "sim/run/workloads/status/key_verdicts.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "nodes/health/examination.h"

namespace dogfs::sim {
namespace {

constexpr Duration kKeyVerdictWithin = 40s;
constexpr Duration kKeyVerdictAskedEvery = 500ms;

using StatusDemand = std::function<bool(const std::vector<nodes::Finding>&)>;

Task<Result<void>> await_status(OperatorClients clients, StatusDemand holds) {
  const Instant end = clients.env.now() + kKeyVerdictWithin;
  for (;; co_await clients.env.sleep(kKeyVerdictAskedEvery)) {
    const auto health = co_await nodes::examine_health(clients.env, clients.client, clients.admin);
    if (health && holds(health->findings)) co_return Result<void>();
    if (clients.env.now() < end) continue;
    if (!health) co_return fail(health.error());
    std::string said;
    for (const nodes::Finding& finding : health->findings)
      said += fmt::format(" {}: {} -> {}.", finding.code, finding.what, finding.next);
    co_return fail(Code::kInvalid, "the status says:{}", said.empty() ? " healthy" : said);
  }
}

bool names_lockout(const std::vector<nodes::Finding>& findings, const std::string& server,
                   const std::string& cause) {
  bool is_named = false;
  bool is_missed = false;
  for (const nodes::Finding& finding : findings) {
    if (!finding.what.contains(server)) continue;
    is_named |= finding.code == "SERVER_LOCKED_OUT" && finding.what.contains(cause) &&
                finding.next.contains("token");
    is_missed |= finding.code.ends_with("_SILENT") || finding.code == "SERVER_DEAD" ||
                 finding.code == "METADATA_NO_MARGIN";
    // The advice for other servers of the same finding begins with their names.
    if (finding.next.contains("firewall") || finding.next.starts_with("start it again") ||
        finding.next.starts_with("wait a few seconds; then"))
      return false;
  }
  return is_named && is_missed;
}

bool is_about_keys(const nodes::Finding& finding) {
  return finding.code == "SERVER_LOCKED_OUT" || finding.code == "WRONG_SERVER" ||
         finding.code == "CAPABILITIES_REFUSED" || finding.code == "LEADER_CANNOT_SIGN";
}

}  // namespace

Task<Result<void>> await_lockout_finding(OperatorClients clients, std::string server,
                                         std::string cause) {
  return await_status(clients, [server = std::move(server), cause = std::move(cause)](
                                   const auto& all) { return names_lockout(all, server, cause); });
}

Task<Result<void>> await_no_key_finding(OperatorClients clients) {
  return await_status(clients,
                      [](const auto& all) { return std::ranges::none_of(all, is_about_keys); });
}

}  // namespace dogfs::sim
