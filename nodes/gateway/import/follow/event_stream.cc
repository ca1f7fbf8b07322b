#include "nodes/gateway/import/follow/event_stream.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/s3/json_reader.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kEventLineBytesMax = limits::kMiB;
constexpr Duration kHeartbeatLatenessMax = 1500ms;
constexpr Duration kDriftedStreamAgeMin = 20s;

using LineKind = s3::NativeLine::Kind;

std::string text_in_record(const nlohmann::json& record, std::initializer_list<const char*> path) {
  const nlohmann::json* at = &record;
  for (const char* name : path) {
    const auto found = at->find(name);
    if (found == at->end()) return {};
    at = &*found;
  }
  return at->is_string() ? at->get<std::string>() : "";
}

std::optional<WallTime> time_of_record(const nlohmann::json& record) {
  const std::string text = text_in_record(record, {"eventTime"});
  const auto seconds = http::parse_iso_date(text);
  if (!seconds || *seconds < 0 || *seconds > UINT32_MAX) return std::nullopt;
  const std::string fraction = text.contains('.') ? text.substr(text.find('.') + 1, 3) : "";
  const int64_t milliseconds = fraction.size() == 3 ? http::parse_integer(fraction).value_or(0) : 0;
  return WallTime{((*seconds * 1000) + milliseconds) * 1'000'000};
}

}  // namespace

// A line that cannot be read may have named any key. Earlier releases of DogFS add trees and gaps.
void EventStream::add_minio_line(std::string_view text, std::vector<StreamLine>& lines) {
  if (text.find_first_not_of(" \r") == std::string_view::npos) return;
  const auto json = s3::read_json_object(text);
  if (!json) {
    lines.emplace_back().kind = LineKind::kGap;
    return;
  }
  const auto records = json->find("Records");
  if (records == json->end() || !records->is_array()) return;
  for (const nlohmann::json& record : *records) {
    pace_.hear_record(time_of_record(record), env_.now());
    StreamLine& line = lines.emplace_back();
    line.event = text_in_record(record, {"eventName"});
    line.key = text_in_record(record, {"s3", "object", "key"});
    line.version = text_in_record(record, {"s3", "object", "versionId"});
    line.kind = line.event == "dogfs:Gap" || line.key.empty() ? LineKind::kGap
                : line.event == "dogfs:Tree"                  ? LineKind::kTree
                                                              : LineKind::kKey;
  }
}

Task<Result<void>> EventStream::request(http::Query query) {
  query.emplace_back("ping", "1");
  opened_ = our_anchor_ = env_.now();
  pace_ = MinioPace(opened_);
  CO_TRY(opened, co_await remote_.listen(std::move(query)));
  is_native_ = opened.headers.has(s3::kNativeEventsHeader);
  // A store that does not know the request lists the bucket.
  if (!is_native_ && !opened.headers.get("content-type").contains("event-stream"))
    co_return fail(Code::kUnsupported, "it answers with a document");
  connection_ = std::move(opened.connection);
  co_return Result<void>();
}

Task<Result<void>> EventStream::open(std::string prefix, std::string cursor) {
  const auto is_refused = [](const Result<void>& opened) {
    return !opened && (opened.error().is(Code::kIo) || opened.error().is(Code::kUnsupported));
  };
  // The primary takes a star for a wildcard.
  prefix.erase(std::min(prefix.find('*'), prefix.size()));
  http::Query query{{"events", std::string(s3::kNativeEventsName)},
                    {std::string(s3::kCursorParameter), cursor}};
  if (!prefix.empty()) query.emplace_back("prefix", prefix);
  auto opened = co_await request(query);
  is_resumed_ = opened && is_native_ && !cursor.empty();
  if (is_refused(opened) && !cursor.empty()) {
    query[1].second.clear();
    opened = co_await request(query);
  }
  if (opened ? is_native_ : !is_refused(opened)) co_return opened;
  query[0].second = "s3:ObjectCreated:*";
  query[1] = {"events", "s3:ObjectRemoved:*"};
  opened = co_await request(query);
  if (!is_refused(opened)) co_return opened;
  co_return fail(Code::kUnsupported,
                 "the store sends no events as DogFS and MinIO do, so import without --follow ({})",
                 opened.error().message);
}

// The two clocks are never compared. The first heartbeat was made after the request was sent, and
// no heartbeat after its arrival. So a line that the network has held up does not seem fresh.
Result<void> EventStream::add_native_line(std::string_view text, std::vector<StreamLine>& lines) {
  auto read = s3::read_native_line(text);
  if (!read) return fail(read.error().in("the primary's events").as(Code::kUnavailable));
  lines.push_back({*std::move(read)});
  StreamLine& line = lines.back();
  if (line.kind != LineKind::kHeartbeat || line.time < WallTime()) return {};
  const Instant now = env_.now();
  const Duration passed(line.time.nanoseconds - their_anchor_.value_or(line.time).nanoseconds);
  their_anchor_ = line.time;
  our_anchor_ += std::clamp<Duration>(passed, -24h, now - our_anchor_);
  has_drifted_ = now - our_anchor_ > kHeartbeatLatenessMax && now - opened_ > kDriftedStreamAgeMin;
  if (line.through > WallTime() && line.through <= line.time)
    line.sent_through = our_anchor_ - Duration(line.time.nanoseconds - line.through.nanoseconds);
  return {};
}

Task<Result<std::vector<StreamLine>>> EventStream::read() {
  CO_TRY(piece, co_await connection_->read_stream());
  std::vector<StreamLine> lines;
  size_t begin = 0;
  size_t end = unread_.size();
  unread_ += piece;
  for (; (end = unread_.find('\n', end)) != std::string::npos; begin = ++end) {
    const std::string_view text = std::string_view(unread_).substr(begin, end - begin);
    if (is_native_)
      CO_TRY_VOID(add_native_line(text, lines));
    else
      add_minio_line(text, lines);
  }
  unread_.erase(0, std::min(unread_.find_first_not_of(' ', begin), unread_.size()));
  if (unread_.size() > kEventLineBytesMax)
    co_return fail(Code::kUnavailable, "the primary's events have a line of over {} bytes",
                   kEventLineBytesMax);
  if (!is_native_ && unread_.empty()) {
    if (lines.empty()) pace_.hear_ping(env_.now());
    if (pace_.take_suspected_loss()) lines.emplace_back().kind = LineKind::kGap;
    lines.emplace_back().kind = LineKind::kHeartbeat;
    lines.back().sent_through = pace_.through();
  }
  co_return lines;
}

}  // namespace dogfs::nodes
