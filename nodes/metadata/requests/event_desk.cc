#include "nodes/metadata/requests/event_desk.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "core/namespace/rules/events/event_queues.h"
#include "core/rpc/waits.h"
#include "nodes/transport/long_polls.h"

namespace dogfs::nodes {
namespace {

// A held poll looks for news by a timer, so that applying a log entry wakes nobody.
constexpr Duration kEventPollLooksEvery = 100ms;
constexpr Duration kFeedEventsKept = 7 * 24h;
constexpr Duration kFeedsExpireEvery = 1h;

}  // namespace

Task<> EventDesk::expire_feeds() {
  for (;;) {
    co_await env_.sleep(kFeedsExpireEvery);
    const auto current = group_.current();
    if (!current) continue;
    std::vector<metadata::EventQueueId> feeds;
    for (const auto& [id, queue] : current->tables().local().events().queues())
      if (id.feed != 0 && queue.events > 0) feeds.push_back(id);
    while (!feeds.empty() && current->lasts()) {
      const auto now = group_.trusted_time();
      if (!now) {
        co_await env_.sleep(waits::kOpinion);
        continue;
      }
      const WallTime limit{now->nanoseconds - (kFeedEventsKept / 1ns)};
      const auto step = metadata::expiry_of_events(current->tables().local(), feeds.back(), limit);
      if (step.through == 0 || !co_await current->propose(step)) feeds.pop_back();
    }
  }
}

Task<> EventDesk::await_news(metadata::Query query) {
  for (const Instant end = env_.now() + kLongPollHeldFor;
       env_.now() < end && group_.leading() && !has_news(query);)
    co_await env_.sleep(kEventPollLooksEvery);
}

bool EventDesk::has_news(const metadata::Query& query) const {
  const metadata::EventIndex& index = group_.state().tables().local().events();
  if (const auto* read = std::get_if<metadata::EventsQuery>(&query))
    return read->group != group_.id().value ||
           index.queue({group_.id(), read->webhook.empty() ? read->feed : 0, read->webhook})
                   .last() != read->after;
  const auto& poll = std::get<metadata::WebhookQueuesQuery>(query);
  for (const auto& [id, queue] : index.queues()) {
    if (id.feed != 0) break;
    if (queue.last() > queue.head.delivered && may_claim(id.webhook, poll.gateway) &&
        std::ranges::count(poll.claims, id.webhook, &metadata::WebhookClaim::webhook) == 0)
      return true;
  }
  return poll.group != group_.id().value;
}

bool EventDesk::may_claim(const std::string& webhook, uint64_t gateway) const {
  const auto found = claims_.find(webhook);
  if (found == claims_.end() || found->second.until <= env_.now()) return true;
  return (found->second.gateway == gateway) != found->second.is_given_up;
}

void EventDesk::assign(const metadata::WebhookQueuesQuery& query, metadata::WebhookQueues& answer) {
  for (metadata::WebhookQueue& queue : answer.queues) {
    Claim& claim = claims_[queue.webhook];
    const bool is_empty = queue.waiting + queue.missing == 0;
    if (is_empty || claim.failed_behind != queue.delivered) claim.failure.clear();
    queue.failure = claim.failure;
    const auto held =
        std::ranges::find(query.claims, queue.webhook, &metadata::WebhookClaim::webhook);
    const bool is_held = held != query.claims.end();
    if (query.gateway == 0 || !may_claim(queue.webhook, query.gateway) || (!is_held && is_empty))
      continue;
    // Another gateway may reach the receiver that this gateway has failed to reach.
    claim.is_given_up =
        !is_held && !claim.is_given_up && claim.gateway == query.gateway && !claim.failure.empty();
    claim.gateway = query.gateway;
    claim.until = env_.now() + waits::kGatewaySilence;
    queue.is_granted = !claim.is_given_up;
    if (is_empty || !is_held || held->failure.empty()) continue;
    claim.failure = held->failure;
    claim.failed_behind = queue.delivered;
  }
}

}  // namespace dogfs::nodes
