#include "sim/check/events/bucket_promises.h"

#include <algorithm>
#include <utility>

#include "sim/check/s3/conditions.h"

namespace dogfs::sim {

bool WebhookRule::wants(const KeyChange& change) const {
  const auto decoded = [](std::string text) {
    if (const size_t at = text.find("%20"); at != std::string::npos) text.replace(at, 3, " ");
    return text;
  };
  const auto subscribes = [this](std::string_view name) {
    return std::ranges::any_of(
        events, [&](const std::string& event) { return model::fits_wildcards(event, name); });
  };
  const std::string head = decoded(prefix);
  if (change.name != "dogfs:Tree")
    return subscribes(change.name) && model::fits_wildcards(head + '*', change.key) &&
           model::fits_wildcards('*' + decoded(suffix), change.key);
  // A tree may have keys with any end, so it concerns each rule for new or removed names.
  const auto is_of_names = [](const std::string& event) {
    return event == "s3:*" || event.contains("Created") || event.contains("Removed");
  };
  return std::ranges::any_of(events, is_of_names) &&
         change.concerns(head.substr(0, head.find('*')));
}

void BucketPromises::set_rules(std::vector<WebhookRule> rules) {
  all_rules_.insert(all_rules_.end(), rules.begin(), rules.end());
  rules_ = std::move(rules);
}

bool BucketPromises::is_sent_by(const std::string& rule, size_t webhook,
                                const KeyChange& change) const {
  return std::ranges::any_of(all_rules_, [&](const WebhookRule& each) {
    return each.id == rule && each.webhook == webhook && each.wants(change);
  });
}

void BucketPromises::acknowledged(const KeyChange& change) {
  feed_.acknowledged(change);
  for (size_t number = 0; number < kJudgedWebhooks; ++number) {
    const auto sends = [&](const WebhookRule& rule) {
      return rule.webhook == number && rule.wants(change);
    };
    if (std::ranges::any_of(rules_, sends)) webhooks_.at(number).acknowledged(change);
  }
}

void BucketPromises::happened(const KeyChange& change) {
  if (all_rules_.size() == rules_.size()) return acknowledged(change);
  feed_.acknowledged(change);
  for (EventLedger& ledger : webhooks_) ledger.unknown(change);
}

void BucketPromises::unknown(const KeyChange& change) {
  feed_.unknown(change);
  for (EventLedger& ledger : webhooks_) ledger.unknown(change);
}

void BucketPromises::interrupted(const std::string& key) {
  feed_.interrupted(key);
  for (EventLedger& ledger : webhooks_) ledger.interrupted(key);
}

}  // namespace dogfs::sim
