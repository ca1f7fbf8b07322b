#pragma once
// BucketPromises: the events that a watched bucket owes to its feed, and to each webhook by the
// rules that were in force at each change. The rules follow the manual's page on events. Pure.

#include <array>
#include <cstddef>
#include <string>
#include <vector>

#include "sim/check/events/event_ledger.h"

namespace dogfs::sim {

inline constexpr size_t kJudgedWebhooks = 2;

struct WebhookRule {
  std::string id;
  size_t webhook = 0;
  std::vector<std::string> events;  // names, with a star at the end or without
  std::string prefix = {};          // as the suffix: with stars, and "%20" for a space
  std::string suffix = {};

  bool wants(const KeyChange& change) const;
};

class BucketPromises {
 public:
  // The rules are in force from now on.
  void set_rules(std::vector<WebhookRule> rules);
  // Whether that rule, present or former, sends the change to the webhook.
  bool is_sent_by(const std::string& rule, size_t webhook, const KeyChange& change) const;

  void acknowledged(const KeyChange& change);
  // The change has happened at an unknown time, so the rules of its time are unknown.
  void happened(const KeyChange& change);
  void unknown(const KeyChange& change);
  void interrupted(const std::string& key);

  const EventLedger& feed() const { return feed_; }
  const EventLedger& webhook(size_t number) const { return webhooks_.at(number); }

 private:
  std::vector<WebhookRule> rules_;
  std::vector<WebhookRule> all_rules_;
  EventLedger feed_;
  std::array<EventLedger, kJudgedWebhooks> webhooks_;
};

}  // namespace dogfs::sim
