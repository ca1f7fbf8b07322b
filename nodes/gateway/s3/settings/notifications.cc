// The handlers of a bucket's notification configuration, and of MinIO's stream of events.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/outcome.h"
#include "core/s3/events/event_record.h"
#include "core/s3/events/notification.h"
#include "nodes/client/events/event_feed.h"
#include "nodes/gateway/auth/webhooks.h"
#include "nodes/gateway/objects/errors.h"
#include "nodes/gateway/s3/condition_keys.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/settings/settings.h"

namespace dogfs::nodes::s3api {
namespace {

// A blank keeps proxies from closing an idle stream, and reveals a client that has left.
constexpr Duration kEventStreamBlankEvery = 5s;
constexpr size_t kEventStreamPieceBytes = 16 * limits::kKiB;

s3::Result<metadata::EventFilter> read_stream_filter(const S3Call& call) {
  metadata::EventFilter filter{0, call.parameter("prefix"), call.parameter("suffix")};
  if (filter.prefix.size() > limits::kKeyBytesMax)
    return s3::refuse(s3::ErrorCode::kInvalidArgument, "The prefix is longer than any key");
  for (const auto& [name, value] : call.query) {
    if (name != "events") continue;
    TRY(kinds, s3::event_kinds_of(value));
    filter.kinds |= kinds;
  }
  return filter;
}

// Only mc mirror asks the stream of a single bucket for new buckets. It ignores gaps and trees, but
// compares both sides again when its stream breaks off.
bool is_stream_of_mirror(const S3Call& call) {
  return std::ranges::any_of(call.query, [](const auto& parameter) {
    const auto& [name, value] = parameter;
    return name == "events" && value == "s3:BucketCreated:*";
  });
}

bool needs_new_listing(const FeedEvent& event) {
  return event.kind == metadata::ChangeKind::kGap || event.kind == metadata::ChangeKind::kTree;
}

// A stream may outlast the caller's key or rights.
Task<Done> admit_stream_again(S3Call& call) {
  if (!call.caller.anonymous()) {
    CO_TRY(holder, co_await call.access.find_key(call.caller.access_key, call.session_token()));
    call.caller = std::move(holder.caller);
  }
  co_return co_await call.objects.admit_with_fresh_settings(call.request);
}

Task<Result<void>> send_stream_events(S3Call& call, std::vector<FeedEvent> events) {
  std::string lines = events.empty() ? " " : "";
  for (const FeedEvent& event : events) {
    if (lines.size() >= kEventStreamPieceBytes)
      CO_TRY_VOID(co_await call.exchange.write(Buffer::take(std::exchange(lines, {}))));
    lines += s3::event_stream_line(event, call.region) + '\n';
  }
  co_return co_await call.exchange.write(Buffer::take(std::move(lines)));
}

// A client that connects again has missed events, so the stream outlasts outages of the cluster.
Task<> stream_events(S3Call& call, EventFeed& feed, metadata::EventFilter filter) {
  for (Instant blank_at = call.env.now() + kEventStreamBlankEvery;;) {
    const std::string before = feed.cursor();
    auto read = co_await feed.read(true);
    if (!read && !is_transient(read.error())) co_return;
    std::vector<FeedEvent> events;
    if (read)
      events = *std::move(read);
    else
      co_await call.env.sleep(1s);
    std::erase_if(events, [&](const FeedEvent& event) { return !filter.matches(event); });
    if (events.empty() && call.env.now() < blank_at) continue;
    if (const Done admitted = co_await admit_stream_again(call); !admitted) {
      const s3::ErrorCode code = admitted.error().code;
      if ((code != s3::ErrorCode::kServiceUnavailable && code != s3::ErrorCode::kSlowDown) ||
          !feed.seek(before))
        co_return;
      events.clear();
      co_await call.env.sleep(1s);
    }
    const bool breaks_off =
        is_stream_of_mirror(call) && std::ranges::any_of(events, needs_new_listing);
    if (!co_await send_stream_events(call, std::move(events)) || breaks_off) co_return;
    blank_at = call.env.now() + kEventStreamBlankEvery;
  }
}

}  // namespace

Task<Done> get_notifications(S3Call& call) {
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  CO_TRY_VOID(co_await call.reserve(2 * bytes_of(call.bucket().info.labels)));
  const std::string stored = call.bucket().label(metadata::kNotificationLabel);
  co_return co_await call.answer_document(stored.empty() ? s3::write_notifications({}) : stored);
}

Task<Done> put_notifications(S3Call& call) {
  CO_TRY(body, co_await admit_document(call, s3::kXmlBytesMax));
  CO_TRY(rules, s3::read_notifications(body));
  Webhooks webhooks(call.client, call.access.users().secrets());
  for (const s3::NotificationRule& rule : rules) {
    const auto found = co_await webhooks.find(rule.webhook);
    if (!found && found.error().is(Code::kNotFound))
      co_return s3::refuse(s3::ErrorCode::kInvalidArgument, "The destination is not valid: {}",
                           found.error().message);
    CO_TRY_VOID(to_s3_error(found));
  }
  co_return co_await change_settings(call, {.labels = s3::notification_labels(rules)}, 200);
}

Task<Done> listen_for_events(S3Call& call) {
  if (call.bucket_name().empty())
    co_return s3::refuse(s3::ErrorCode::kNotImplemented,
                         "Watching all buckets at once is not supported. Name a bucket");
  CO_TRY(filter, read_stream_filter(call));
  // The caller must be allowed to list every key that the prefix's star could stand for.
  const std::string prefix = filter.prefix.substr(0, filter.prefix.find('*'));
  for (auto& [name, value] : call.query)
    if (name == "prefix") value = prefix;
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  if (!call.exchange.takes_chunks() || call.bucket().snapshot != 0)
    co_return s3::refuse(s3::ErrorCode::kInvalidRequest,
                         "A stream of events needs HTTP/1.1, and a bucket that is no snapshot");
  const bool begins = !has_label(call.bucket().info.labels, metadata::kFeedLabel);
  if (begins && !co_await call.access.check(call.caller, "s3:PutBucketNotification", call.request,
                                            request_facts(call)))
    co_return s3::refuse(s3::ErrorCode::kAccessDenied,
                         "Access Denied: the bucket keeps no events yet, and its first watcher "
                         "needs s3:PutBucketNotification");
  EventFeed feed(call.client, call.bucket_name(), prefix);
  CO_TRY_VOID(to_s3_error(co_await feed.open("", begins)));
  call.add_header("content-type", "text/event-stream");
  call.add_header("cache-control", "no-cache");
  call.add_header("x-accel-buffering", "no");
  if (co_await call.exchange.begin_chunks({}) && co_await send_stream_events(call, {}))
    co_await stream_events(call, feed, std::move(filter));
  co_return Done();  // without end(), so the client sees that the stream broke off
}

}  // namespace dogfs::nodes::s3api
