#pragma once
// Generates the notification rules of watched buckets, and the parts of keys that they filter by.
// Pure.

#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/namespace/api/commands.h"
#include "sim/check/events/bucket_promises.h"

namespace dogfs::sim {

std::string watched_webhook_name(size_t number);
std::string generate_watched_key(Random& random, uint64_t number);
// One to four rules, whose ids begin with `stem`.
std::vector<WebhookRule> generate_webhook_rules(Random& random, const std::string& stem);
// The labels that a gateway stores for the document of these rules.
Result<std::vector<metadata::LabelChange>> labels_of_rules(const std::vector<WebhookRule>& rules);

}  // namespace dogfs::sim
