#include "nodes/gateway/auth/key_dates.h"

#include <nlohmann/json.hpp>

#include "core/http/date.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kKeyLifetimeDaysMax = 3650;
constexpr Duration kReportKeyUsesEvery = 1s;
constexpr Duration kPauseAfterLostKeyUses = 10s;

std::string key_date_text(int64_t seconds) {
  const std::string text = http::iso_date(seconds);
  return text.substr(0, text.find('.')) + 'Z';
}

Task<Result<KeyUses>> exchange_with_cluster(Env& env, Client& client, rpc::Client& connections,
                                            std::string news) {
  CO_TRY(status, co_await client.cluster_status());
  co_return co_await exchange_key_uses(env, connections, metadata_addresses(status.map),
                                       std::move(news));
}

}  // namespace

Result<int64_t> expiry_after(uint64_t seconds, WallTime now) {
  if (seconds > 0 && seconds <= kKeyLifetimeDaysMax * 24 * 3600)
    return now.seconds() + static_cast<int64_t>(seconds);
  return fail(
      Code::kInvalid,
      "an access key expires after 1 second to {} days, or never; give a time in that range",
      kKeyLifetimeDaysMax);
}

Task<> report_key_uses(Env& env, Client& client, rpc::Client& connections, KeyUses& uses) {
  for (uint64_t sent = 0;; co_await env.sleep(kReportKeyUsesEvery)) {
    const uint64_t version = uses.version();
    if (version == sent) continue;
    if (co_await exchange_with_cluster(env, client, connections, uses.text(sent)))
      sent = version;
    else
      co_await env.sleep(kPauseAfterLostKeyUses);
  }
}

Task<Result<KeyUses>> collect_key_uses(Env& env, Client& client, rpc::Client& connections) {
  return exchange_with_cluster(env, client, connections, "");
}

nlohmann::json key_dates_json(const UserKey& key, const Result<KeyUses>& uses, WallTime now) {
  nlohmann::json out{{"access_key", key.key.id},
                     {"user", key.user},
                     {"created", key_date_text(key.created.seconds())},
                     {"expires", nullptr},
                     {"expired", has_expired(key.expires, now.seconds())}};
  if (key.expires) out["expires"] = key_date_text(*key.expires);
  if (!uses) return out;
  out["last_used"] = nullptr;
  if (const KeyUses::Use* use = uses->find(key.key.id)) {
    out["last_used"] = key_date_text(use->at);
    out["last_used_by"] = use->way;
  }
  return out;
}

}  // namespace dogfs::nodes
