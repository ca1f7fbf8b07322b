#include "nodes/backup/store/s3_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/base/backoff.h"
#include "core/env/compute.h"
#include "core/env/env.h"
#include "core/namespace/api/path.h"
#include "core/rpc/waits.h"
#include "core/s3/answers.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::backup {
namespace {

constexpr Duration kFirstAnswerLimit = waits::kHttpFirstAnswer;
constexpr Duration kStoreAnswerLimit = waits::kBackupStore;
constexpr Duration kFirstAnswerPatience = waits::kAnswer;
constexpr Duration kStorePatience = waits::kHttpSilence;

// kUnavailable: the same request may succeed later.
Error refusal_of_store(const nodes::S3Request& request, const nodes::S3Answer& answer) {
  const std::string words = answer.body.size() < limits::kMiB ? s3::read_error(answer.body) : "";
  const std::string_view code = std::string_view(words).substr(0, words.find(':'));
  const auto refusal = [&](Code kind, std::string_view advice) {
    return Error{kind, fmt::format("the store answered {} {} with {} {}{}", request.method,
                                   request.path, answer.status, metadata::shown(words), advice)};
  };
  if (answer.status == 507 || code.contains("Quota") || code.contains("StorageFull"))
    return refusal(Code::kNoSpace, "; it is full: make room, or run dogfs backup prune");
  if (code == "NoSuchBucket") return refusal(Code::kInvalid, "; create the bucket first");
  if (code == "RequestTimeTooSkewed")
    return refusal(Code::kDenied, "; check the clocks of this machine and of the store");
  if (code == "InvalidObjectState")
    return refusal(Code::kDenied, "; the object is archived: restore it in the store first");
  if (code == "BadDigest" || code == "IncompleteBody")
    return refusal(Code::kUnavailable, "; the request was damaged on its way");
  if (answer.status == 413)
    return refusal(Code::kIo, "; raise the limit on request bodies in the store or its proxy");
  if (answer.status == 404 && !request.query.empty())
    return refusal(Code::kNotFound, "; name the bucket in the path of the URL, not in its host");
  if (answer.status == 404) return refusal(Code::kNotFound, "");
  if (answer.status == 416) return refusal(Code::kCorrupt, "; the object is too short");
  if (answer.status == 401 || answer.status == 403 || code == "ExpiredToken")
    return refusal(Code::kDenied, "; check AWS_ACCESS_KEY_ID, its secret and its rights");
  if (answer.status == 408 || answer.status == 429 || code == "RequestTimeout" ||
      code == "OperationAborted" || (answer.status >= 500 && answer.status != 501))
    return refusal(Code::kUnavailable, "; it may be overloaded or full");
  return refusal(Code::kIo, "; check its address and --region");
}

}  // namespace

std::string S3Store::path_of(const std::string& name) const {
  return fmt::format("/{}/{}{}", options_.bucket, options_.prefix, name);
}

Task<Result<nodes::S3Answer>> S3Store::ask(nodes::S3Request request) {
  request.resend_on_stale_connection = true;
  const bool is_known = answers_;
  if (idle_.empty() || !is_known)
    idle_.push_back(std::make_unique<nodes::S3Client>(
        env_, options_.endpoint, is_known ? kStoreAnswerLimit : kFirstAnswerLimit,
        kObjectBytesMax));
  auto client = std::move(idle_.back());
  idle_.pop_back();
  Instant give_up = kNever;
  for (Backoff pauses(250ms, 8s);; co_await env_.sleep(with_jitter(pauses.next(), env_.random()))) {
    auto answer = co_await client->ask(request);
    if (!answer)
      answer = fail(Code::kUnavailable, "the store is unreachable: {}", answer.error().message);
    else if (!answer->good())
      answer = fail(refusal_of_store(request, *answer));
    if (answer || !answer.error().is(Code::kUnavailable)) {
      answers_ = true;
      if (is_known) idle_.push_back(std::move(client));
      co_return answer;
    }
    give_up = std::min(give_up, env_.now() + (is_known ? kStorePatience : kFirstAnswerPatience));
    if (env_.now() < give_up) continue;
    answers_ = false;
    co_return answer;
  }
}

// A bucket with object lock demands Content-MD5.
Task<Result<void>> S3Store::put(std::string name, Buffer bytes) {
  nodes::S3Request request{.method = "PUT", .path = path_of(name), .body = bytes};
  const std::string digest = co_await offload(
      env_, bytes.size(), [bytes] { return s3::Digest::of(s3::Algorithm::kMd5, bytes.text()); });
  request.headers.add("content-md5", s3::to_base64(digest));
  CO_TRY(answer, co_await ask(request));
  if (!s3::read_error(answer.body).empty()) co_return fail(refusal_of_store(request, answer));
  co_return Result<void>();
}

Task<Result<Buffer>> S3Store::get(std::string name, ObjectRange range) {
  nodes::S3Request request{.path = path_of(name)};
  if (range.length > 0)
    request.headers.add("range",
                        fmt::format("bytes={}-{}", range.offset, range.offset + range.length - 1));
  CO_TRY(answer, co_await ask(std::move(request)));
  Buffer bytes = Buffer::take(std::move(answer.body));
  if (range.length == 0 || answer.status == 206) co_return bytes;
  // The store has ignored the range.
  co_return Buffer::copy(bytes.text().substr(std::min(range.offset, bytes.size()), range.length));
}

Task<Result<std::vector<StoredObject>>> S3Store::list(std::string folder) {
  const std::string prefix = options_.prefix + folder + '/';
  std::vector<StoredObject> all;
  for (http::Query from;;) {
    nodes::S3Request request{.path = '/' + options_.bucket, .query = from};
    request.query.insert(request.query.end(),
                         {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", prefix}});
    CO_TRY(answer, co_await ask(std::move(request)));
    const auto page = s3::read_listing(answer.body);
    if (!page || (!from.empty() && from == page->next))
      co_return fail(Code::kIo, "the store does not list {} as S3 does; check its address", prefix);
    for (const s3::ListedObject& object : page->objects)
      if (object.key.starts_with(prefix))
        all.push_back({object.key.substr(options_.prefix.size()), object.size});
    if (page->next.empty()) co_return all;
    from = page->next;
  }
}

Task<Result<void>> S3Store::remove(std::string name) {
  const auto answer = co_await ask({.method = "DELETE", .path = path_of(name)});
  if (!answer && !answer.error().is(Code::kNotFound)) co_return fail(answer.error());
  co_return Result<void>();
}

}  // namespace dogfs::backup
