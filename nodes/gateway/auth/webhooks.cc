#include "nodes/gateway/auth/webhooks.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/oidc/discovery.h"
#include "nodes/access/user_texts.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/events/webhook_queues.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kWebhookTokenBytesMax = 2048;

std::unexpected<Error> no_such_webhook(std::string_view name) {
  return fail(Code::kNotFound,
              "there is no webhook {}; an administrator adds it with: dogfs admin webhook add",
              metadata::shown(name));
}

}  // namespace

Result<void> check_webhook(const Webhook& webhook) {
  if (!metadata::is_webhook_name(webhook.name))
    return fail(Code::kInvalid, "{} cannot name a webhook; use up to {} letters, digits, - and _",
                metadata::shown(webhook.name), metadata::kWebhookNameBytesMax);
  if (!oidc::Url::parse_any(webhook.url))
    return fail(Code::kInvalid,
                "the URL of the webhook {} is not valid; give a URL such as "
                "https://example.org/hook, without a user or a password",
                webhook.name);
  const std::string token = webhook.token.value_or("");
  if (token.size() <= kWebhookTokenBytesMax &&
      std::ranges::all_of(token, [](char c) { return c >= ' ' && c <= '~'; }))
    return {};
  return fail(Code::kInvalid,
              "the token of the webhook {} must be one line of at most {} ASCII characters",
              webhook.name, kWebhookTokenBytesMax);
}

Task<Result<void>> Webhooks::put(Webhook webhook, bool replace) {
  CO_TRY_VOID(check_webhook(webhook));
  CO_TRY(status, co_await client_.cluster_status());
  if (status.settings.cluster_version < metadata::kEventsVersion)
    co_return fail(
        Code::kUnsupported,
        "webhooks need cluster version {}; when all servers run this build: dogfs admin upgrade",
        metadata::kEventsVersion);
  const std::string kind(metadata::kWebhookKind);
  CO_TRY(all, co_await records_.list(kind));
  const auto old = std::ranges::find(all, webhook.name, &UsersRecord::name);
  const auto replaced = old == all.end() ? std::nullopt : std::optional(old->version);
  if (replaced && !replace)
    co_return fail(Code::kExists, "the webhook {} exists already; to change it, give --replace",
                   webhook.name);
  if (!replaced && all.size() >= metadata::kWebhooksMax)
    co_return fail(Code::kTooLarge, "the cluster has its limit of {} webhooks; remove some",
                   metadata::kWebhooksMax);
  const StoredKey stored{.user_id = webhook.url, .wrapped_secret = {}};
  if (webhook.token && !webhook.token->empty())
    co_return co_await secrets_.put(kind, {webhook.name, *webhook.token}, stored, replaced);
  if (replaced)
    co_return co_await records_.replace(kind, {webhook.name, text_of_key(stored), *replaced});
  co_return co_await records_.add(kind, {webhook.name, text_of_key(stored), {}});
}

Webhook Webhooks::opened(const UsersRecord& record) const {
  const StoredKey stored = read_stored_key(record.text);
  if (stored.wrapped_secret.empty() && stored.sealed_secrets.empty())
    return {record.name, stored.user_id};
  return {record.name, stored.user_id, secrets_.open(record.name, stored)};
}

Task<Result<Webhook>> Webhooks::find(std::string name) {
  if (!metadata::is_webhook_name(name)) co_return no_such_webhook(name);
  const auto record = co_await records_.read(std::string(metadata::kWebhookKind), name);
  if (record) co_return opened(*record);
  co_return record.error().is(Code::kNotFound) ? no_such_webhook(name) : fail(record.error());
}

Task<Result<std::vector<Webhook>>> Webhooks::list() {
  CO_TRY(records, co_await records_.list(std::string(metadata::kWebhookKind)));
  std::vector<Webhook> out;
  out.reserve(records.size());
  for (const UsersRecord& record : records) out.push_back(opened(record));
  co_return out;
}

Task<Result<void>> Webhooks::remove(std::string name) {
  CO_TRY_VOID(co_await find(name));
  metadata::ListQuery query{.path = "/", .after = {}, .limit = 100};
  query.labels = {std::string(metadata::kEventRoutesLabel)};
  const auto names_webhook = [&](const metadata::ListEntry& bucket) {
    const auto watch = metadata::WatchSettings::of(bucket.attributes.inode.labels);
    return std::ranges::count(watch.routes, name, &metadata::EventRoute::webhook) > 0;
  };
  for (DirectoryPages pages(client_, query); !pages.at_end();) {
    CO_TRY(buckets, co_await pages.next());
    if (const auto user = std::ranges::find_if(buckets, names_webhook); user != buckets.end())
      co_return fail(Code::kPrecondition,
                     "the bucket {} sends events to the webhook {}; first remove that rule from "
                     "its notification configuration",
                     metadata::shown(user->name), name);
  }
  CO_TRY_VOID(co_await skip_webhook_events(client_, name, true));
  co_return co_await records_.remove(std::string(metadata::kWebhookKind), std::move(name));
}

Task<Result<std::vector<std::string>>> Webhooks::buckets_with_rules(bool are_active) {
  const auto [active, inactive] = metadata::kInactiveRuleLabels.back();
  metadata::ListQuery query{.path = "/", .after = {}, .limit = 100};
  query.labels = {std::string(active), std::string(inactive)};
  std::vector<std::string> names;
  for (DirectoryPages pages(client_, query); !pages.at_end();) {
    CO_TRY(buckets, co_await pages.next());
    for (const metadata::ListEntry& bucket : buckets)
      if (const metadata::Labels& labels = bucket.attributes.inode.labels;
          has_label(labels, active) ? are_active : !are_active && has_label(labels, inactive))
        names.push_back(bucket.name);
  }
  co_return names;
}

Task<Result<void>> Webhooks::switch_rules(std::string bucket, bool activates) {
  constexpr auto kKind = metadata::LabelKind::kXattr;
  CO_TRY(found, co_await client_.attributes('/' + bucket));
  metadata::Labels& labels = found.inode.labels;
  metadata::ChangeBucket change{{bucket}, {}};
  for (const auto& [active, inactive] : metadata::kInactiveRuleLabels) {
    const std::string from(activates ? inactive : active);
    const std::string to(activates ? active : inactive);
    const auto rules = find_label(labels, kKind, from);
    if (!rules || (activates && has_label(labels, active)))
      co_return fail(Code::kNotFound,
                     "the bucket {} has no {} rules; see: dogfs admin webhook list",
                     metadata::shown(bucket), activates ? "inactive" : "active");
    erase_label(labels, kKind, from);
    set_label(labels, kKind, to, *rules);
    change.labels.push_back({kKind, to, rules});
    change.labels.push_back({kKind, from, std::nullopt});
  }
  for (const metadata::EventRoute& route : metadata::WatchSettings::of(labels).routes)
    if (const auto webhook = co_await find(route.webhook); !webhook)
      co_return fail(webhook.error().in("a rule of the bucket " + metadata::shown(bucket)));
  CO_TRY_VOID(co_await client_.put_parts().session.execute(std::move(change)));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
