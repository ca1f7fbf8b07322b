#include "nodes/gateway/import/remote_bucket.h"

#include <algorithm>

#include "core/base/backoff.h"
#include "core/http/date.h"
#include "core/namespace/api/path.h"
#include "core/rpc/waits.h"
#include "nodes/gateway/objects/object_labels.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAnswerLimit = waits::kHttpSilence;
constexpr uint64_t kRangeBytes = 8 * limits::kMiB;
constexpr size_t kErrorBytesMax = 64 * limits::kKiB;  // a longer body is no error document
constexpr int kAttemptsMax = 4;                       // of a request that fails
constexpr Duration kFirstPause = 500ms;
constexpr Duration kPauseMax = 30s;
constexpr Duration kThrottledMax = 900s;  // for one request

// An object may itself be an error document. Then the answer has the object's ETag.
bool carries(const S3Answer& answer, const s3::ListedObject& object) {
  return answer.status == 206 ||
         (!object.tag.empty() && answer.headers.get("etag").contains(object.tag));
}

// "Code: Message", or empty. S3 may send an error after it has sent the status 200.
std::string error_in(const S3Answer& answer, const s3::ListedObject* object) {
  if (answer.body.size() > kErrorBytesMax) return {};
  if (answer.good() && object != nullptr && carries(answer, *object)) return {};
  return s3::read_error(answer.body);
}

Error refusal(const S3Answer& answer, const std::string& error) {
  Code code = Code::kUnavailable;
  if (answer.status == 404) code = Code::kNotFound;
  if (answer.status == 403 || error.starts_with("ExpiredToken:")) code = Code::kDenied;
  if (answer.status == 501) code = Code::kUnsupported;
  return {code, fmt::format("the other store answered {}{}", answer.status,
                            error.empty() ? "" : " with " + metadata::shown(error))};
}

// A store that ignores Range sends the whole object with 200.
bool is_range_of(const S3Answer& answer, const s3::ListedObject& object, uint64_t offset) {
  const uint64_t size = answer.body.size();
  if (answer.status != 206) return offset == 0 && size == object.size;
  return size > 0 && size <= object.size - offset &&
         answer.headers.get("content-range")
             .starts_with(fmt::format("bytes {}-{}/", offset, offset + size - 1));
}

}  // namespace

RemoteBucket::RemoteBucket(Env& env, const RemoteOptions& options)
    : env_(env), options_(options), client_(env, options.endpoint, kAnswerLimit, 2 * kRangeBytes) {}

Task<Result<S3Answer>> RemoteBucket::ask(S3Request request, const s3::ListedObject* object) {
  request.resend_on_stale_connection = true;
  const Instant give_up = env_.now() + kThrottledMax;
  for (int failures = 0, throttles = 0;;) {
    auto answer = co_await client_.ask(request);
    if (!answer) {
      if (++failures == kAttemptsMax) co_return answer;
      co_await env_.sleep(failures * kFirstPause);
      continue;
    }
    const std::string error = error_in(*answer, object);
    if (answer->good() && error.empty()) co_return answer;
    const Error refused = refusal(*answer, error);
    if (answer->status == 429 || answer->status == 503 || error.starts_with("SlowDown:")) {
      const Duration pause = throttle_pause(*answer, throttles++);
      if (env_.now() + pause > give_up) {
        fatal_error_ = refused.in("told to slow down for more than 15 minutes; try again later");
        co_return fail(*fatal_error_);
      }
      if (options_.notice && pause >= 5s)
        options_.notice(fmt::format("{}; waiting {} s", refused.message, to_ms(pause) / 1000));
      co_await env_.sleep(pause);
      continue;
    }
    if (error.starts_with("ExpiredToken:"))
      fatal_error_ = refused.in("the temporary key has expired; renew it and run the import again");
    const bool transient = answer->good() || (answer->status >= 500 && answer->status != 501);
    if (!transient || ++failures == kAttemptsMax) co_return fail(fatal_error_.value_or(refused));
    co_await env_.sleep(failures * kFirstPause);
  }
}

// Exponential backoff with jitter, and at least Retry-After (RFC 9110, 10.2.3).
Duration RemoteBucket::throttle_pause(const S3Answer& answer, int round) const {
  constexpr int64_t kSecondsMax = 86'400;
  const Duration backoff = Backoff(kFirstPause, kPauseMax).after(round);
  const std::string_view header = answer.headers.get("retry-after");
  int64_t seconds = http::parse_integer(header).value_or(0);
  if (const auto date = http::parse_http_date(header)) seconds = *date - env_.wall_now().seconds();
  const Duration asked = std::chrono::seconds(std::clamp<int64_t>(seconds, 0, kSecondsMax));
  const auto jitter_ms = env_.random().below(static_cast<uint64_t>(to_ms(backoff / 2)));
  return std::max(backoff, asked) + std::chrono::milliseconds(jitter_ms);
}

Task<Result<bool>> RemoteBucket::has_versions() {
  const auto answer = co_await ask({.path = '/' + options_.bucket, .query = {{"versioning", ""}}});
  if (!answer && answer.error().is(Code::kUnsupported)) co_return false;
  if (!answer) co_return fail(answer.error());
  if (const auto versioned = s3::read_has_versions(answer->body)) co_return *versioned;
  co_return fail(Code::kInvalid, "its answer is no versioning configuration");
}

Task<Result<s3::ListedPage>> RemoteBucket::list(std::string prefix, bool versions,
                                                http::Query from) {
  S3Request get{.path = '/' + options_.bucket, .query = from};
  get.query.emplace_back(versions ? "versions" : "list-type", versions ? "" : "2");
  get.query.emplace_back("encoding-type", "url");
  if (!prefix.empty()) get.query.emplace_back("prefix", std::move(prefix));
  const auto answer = co_await ask(std::move(get));
  if (!answer) co_return fail(answer.error().in(fmt::format("the bucket {}", options_.bucket)));
  auto page = s3::read_listing(answer->body);
  if (!page) co_return fail(Code::kInvalid, "{}", page.error().message);
  if (!from.empty() && from == page->next)
    co_return fail(Code::kInvalid, "the other store gives the same page again and again");
  co_return *std::move(page);
}

S3Request RemoteBucket::request_for(const s3::ListedObject& object) const {
  S3Request get{.path = fmt::format("/{}/{}", options_.bucket, object.key)};
  if (!object.version.empty()) get.query.emplace_back("versionId", object.version);
  return get;
}

Task<Result<S3Answer>> RemoteBucket::read(s3::ListedObject object, uint64_t offset) {
  S3Request get = request_for(object);
  get.headers.add("if-match", '"' + object.tag + '"');
  if (object.size > 0)
    get.headers.add("range", fmt::format("bytes={}-{}", offset,
                                         std::min(offset + kRangeBytes, object.size) - 1));
  CO_TRY(answer, co_await ask(std::move(get), &object));
  if (!is_range_of(answer, object, offset))
    co_return fail(Code::kCorrupt, "the other store sent other bytes than were asked for");
  co_return answer;
}

Task<Result<std::vector<s3::Tag>>> RemoteBucket::tags(s3::ListedObject object) {
  S3Request get = request_for(object);
  get.query.emplace_back("tagging", "");
  CO_TRY(answer, co_await ask(std::move(get)));
  auto tags = s3::read_tags(answer.body, kObjectTagsMax);
  if (tags) co_return *std::move(tags);
  co_return fail(Code::kInvalid, "its tags are refused: {}", metadata::shown(tags.error().message));
}

}  // namespace dogfs::nodes
