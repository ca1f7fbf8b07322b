#include "tools/gateway/key_date_commands.h"

#include <nlohmann/json.hpp>

#include "core/env/await_both.h"
#include "core/rpc/client.h"
#include "nodes/gateway/auth/key_dates.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/cli/text/table.h"

namespace dogfs::tool {
namespace {

struct KeyExpiryRequest {
  std::string cluster;
  std::string key;
  std::string after;
};

std::string last_use_text(const nlohmann::json& key) {
  if (!key.contains("last_used")) return "last use unknown";
  if (key.at("last_used").is_null()) return "no use recorded";
  return fmt::format("used {} ({})", key.value("last_used", ""), key.value("last_used_by", ""));
}

std::string expiry_text(const nlohmann::json& key) {
  if (key.at("expires").is_null()) return "never expires";
  return (key.value("expired", false) ? "expired " : "expires ") + key.value("expires", "");
}

Task<Result<void>> expire_key(Context context, KeyExpiryRequest request) {
  CO_TRY(expires, parse_key_expiry(context.env, request.after));
  nodes::Users users(context.env, context.client, "");
  co_return co_await users.set_key_expiry(request.key, expires);
}

}  // namespace

Result<std::optional<int64_t>> parse_key_expiry(Env& env, std::string_view text) {
  if (text == "never") return std::nullopt;
  TRY(seconds, parse_age(text, 'd'));
  TRY(expires, nodes::expiry_after(seconds, env.wall_now()));
  return expires;
}

Task<Result<void>> list_access_keys(Context context) {
  nodes::Users users(context.env, context.client, "");
  CO_TRY(keys, co_await users.list_keys());
  rpc::Client connections(context.env, {});
  const auto uses =
      co_await with_background(context.env, connections.run(),
                               nodes::collect_key_uses(context.env, context.client, connections));
  Table table(std::vector<Table::Column>(5));
  for (const nodes::UserKey& key : keys) {
    const nlohmann::json row = nodes::key_dates_json(key, uses, context.env.wall_now());
    context.output.object(row);
    table.add({key.key.id, key.user, "created " + row.value("created", ""), last_use_text(row),
               expiry_text(row)});
  }
  table.print(context.output);
  co_return Result<void>();
}

void add_key_expire_command(CLI::App& keys, Output& output) {
  auto made = add_client_command(keys, output, "expire", "Set when an access key stops working",
                                 expire_key);
  made.command.argument("KEY", made.request->key, "The access key, not its secret")
      .argument("AFTER", made.request->after, "A time from now, as in 90d; or never");
}

}  // namespace dogfs::tool
