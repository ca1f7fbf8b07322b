#include "nodes/gateway/s3_import.h"

#include <algorithm>
#include <optional>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/s3/requests.h"
#include "nodes/gateway/object_labels.h"
#include "nodes/gateway/object_place.h"
#include "nodes/gateway/object_store.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAnswerLimit = 60s;
constexpr uint64_t kRangeBytes = 8 * limits::kMiB;  // of an object, asked for at once
constexpr size_t kFailuresKept = 20;
constexpr int kAsksMax = 4;  // of a server that is busy
constexpr Duration kBusyPause = 500ms;

Error refusal(const S3Answer& answer) {
  const std::string why = s3::read_error(answer.body);
  const Code code = answer.status == 404   ? Code::kNotFound
                    : answer.status == 403 ? Code::kDenied
                                           : Code::kUnavailable;
  return {code, why.empty() ? fmt::format("the server answered {}", answer.status) : why};
}

// Reads can be asked again.
Task<Result<S3Answer>> ask_patiently(Env& env, S3Client& client, S3Request request) {
  for (int i = 1;; ++i) {
    auto answer = co_await client.ask(request);
    const bool busy = !answer || answer->status >= 500;
    if (!busy || i == kAsksMax) {
      if (answer && !answer->good()) co_return fail(refusal(*answer));
      co_return answer;
    }
    co_await env.sleep(i * kBusyPause);
  }
}

// An object of the other server, range by range, all of one version.
class RemoteObject final : public ByteSource {
 public:
  RemoteObject(Env& env, S3Client& client, std::string path, const s3::ListedObject& object)
      : env_(env), client_(client), path_(std::move(path)), object_(object) {}

  // The first range, which brings the headers, too.
  Task<Result<http::Headers>> open() {
    CO_TRY(answer, co_await range(0));
    first_ = Buffer::take(std::move(answer.body));
    co_return std::move(answer.headers);
  }
  void rewind() { offset_ = 0; }

  Task<Result<Buffer>> read(size_t max) override {
    if (offset_ >= object_.size) co_return Buffer();
    if (ready_.empty()) {
      if (offset_ == 0) {
        ready_ = first_;
      } else {
        CO_TRY(answer, co_await range(offset_));
        ready_ = Buffer::take(std::move(answer.body));
      }
      if (ready_.empty()) co_return fail(Code::kUnavailable, "the server sent fewer bytes");
    }
    Buffer piece = ready_.slice(0, std::min(max, ready_.size()));
    ready_ = ready_.suffix(piece.size());
    offset_ += piece.size();
    co_return piece;
  }

 private:
  Task<Result<S3Answer>> range(uint64_t offset) {
    S3Request get{.path = path_};
    get.headers.add("if-match", '"' + object_.tag + '"');
    if (object_.size > 0)
      get.headers.add("range", fmt::format("bytes={}-{}", offset,
                                           std::min(offset + kRangeBytes, object_.size) - 1));
    co_return co_await ask_patiently(env_, client_, std::move(get));
  }

  Env& env_;
  S3Client& client_;
  const std::string path_;
  const s3::ListedObject& object_;
  Buffer first_;
  Buffer ready_;
  uint64_t offset_ = 0;
};

// Ends with an error when the bytes are not what their tag says, so that nothing is stored.
class ComparedSource final : public ByteSource {
 public:
  ComparedSource(Env& env, ByteSource& source, std::string md5)
      : source_(env, source), md5_(std::move(md5)) {}
  Task<Result<Buffer>> read(size_t max) override {
    CO_TRY(bytes, co_await source_.read(max));
    if (bytes.empty() && !md5_.empty() && source_.md5() != md5_)
      co_return fail(Code::kCorrupt, "its bytes have the MD5 {}, and the server says {}",
                     source_.md5(), md5_);
    co_return bytes;
  }

 private:
  SummedSource source_;
  const std::string md5_;
};

// A call that nobody sent, for what places objects.
class NoExchange final : public HttpExchange {
 public:
  const HttpRequest& request() const override { return request_; }
  bool answered() const override { return true; }
  Task<Result<Buffer>> read(size_t) override { co_return Buffer(); }
  Task<Result<void>> write(Buffer) override { co_return Result<void>(); }
  Task<Result<void>> answer(HttpResponse, std::string) override { co_return Result<void>(); }
  Task<Result<void>> begin(HttpResponse, uint64_t) override { co_return Result<void>(); }

 private:
  HttpRequest request_;
};

// The tag of an object that came in parts, or is encrypted with keys of its own, is no MD5.
std::string md5_of(const s3::ListedObject& object, const http::Headers& headers) {
  const bool digest = object.tag.size() == 32 && object.tag.find('-') == std::string::npos;
  const bool encrypted = headers.get("x-amz-server-side-encryption").starts_with("aws:kms") ||
                         headers.has("x-amz-server-side-encryption-customer-algorithm");
  return digest && !encrypted ? object.tag : "";
}

}  // namespace

S3Import::S3Import(Env& env, Client& client, ImportRequest request,
                   std::function<void(const ImportCounts&)> progress)
    : env_(env), client_(client), request_(std::move(request)), progress_(std::move(progress)) {}

Task<Result<ImportCounts>> S3Import::run() {
  S3Client client(env_, request_.from, kAnswerLimit, 2 * kRangeBytes);
  std::string token;
  bool begun = false;
  do {
    CO_TRY(page, co_await list(client, token));
    if (!begun) CO_TRY_VOID(co_await make_bucket());
    begun = true;
    size_t next = 0;
    co_await nursery(env_,
                     [&](Nursery& children) { return copy_page(children, page.objects, next); });
    token = std::move(page.next);
  } while (!token.empty());
  co_return counts_;
}

Task<Result<void>> S3Import::make_bucket() {
  const auto made = co_await client_.make_directory('/' + request_.to, false, std::nullopt);
  if (!made && !made.error().is(Code::kExists)) co_return fail(made.error());
  co_return Result<void>();
}

Task<Result<s3::ListedPage>> S3Import::list(S3Client& client, std::string token) {
  S3Request get{.path = '/' + request_.bucket,
                .query = {{"list-type", "2"}, {"encoding-type", "url"}}};
  if (!request_.prefix.empty()) get.query.emplace_back("prefix", request_.prefix);
  if (!token.empty()) get.query.emplace_back("continuation-token", token);
  auto answer = co_await ask_patiently(env_, client, std::move(get));
  if (!answer) co_return fail(answer.error().in(fmt::format("the bucket {}", request_.bucket)));
  auto page = s3::read_listing(answer->body);
  if (!page) co_return fail(Code::kInvalid, "{}", page.error().message);
  co_return *std::move(page);
}

Task<> S3Import::copy_page(Nursery& children, std::vector<s3::ListedObject>& objects,
                           size_t& next) {
  for (uint32_t i = 0; i < request_.at_once; ++i) children.spawn(copy_some(objects, next));
  co_await children.join();
}

Task<> S3Import::copy_some(std::vector<s3::ListedObject>& objects, size_t& next) {
  S3Client client(env_, request_.from, kAnswerLimit, 2 * kRangeBytes);
  while (next < objects.size()) {
    const s3::ListedObject& object = objects[next++];
    const auto copied = co_await copy(client, object);
    if (!copied) {
      ++counts_.failed;
      if (counts_.failures.size() < kFailuresKept)
        counts_.failures.push_back(fmt::format("{}: {}", object.key, copied.error().message));
    } else if (*copied) {
      ++counts_.objects;
      counts_.bytes += object.size;
    } else {
      ++counts_.left_alone;
    }
    if (progress_) progress_(counts_);
  }
}

// False: it was there.
Task<Result<bool>> S3Import::copy(S3Client& client, s3::ListedObject object) {
  NoExchange nobody;
  S3Call call{.env = env_,
              .client = client_,
              .exchange = nobody,
              .region = {},
              .query = {},
              .bucket = request_.to,
              .key = object.key,
              .authorization = {},
              .signing_key = {}};
  const auto there = co_await find_latest(call, object.key);
  if (there && tag_of(there->attributes) == object.tag) co_return false;
  const std::string path = fmt::format("/{}/{}", request_.bucket, object.key);
  RemoteObject remote(env_, client, path, object);
  CO_TRY(headers, co_await remote.open());
  auto labels = labels_of(headers);
  if (!labels) co_return fail(Code::kInvalid, "{}", labels.error().message);
  if (headers.has("x-amz-tagging-count")) {
    CO_TRY(answer,
           co_await ask_patiently(env_, client, {.path = path, .query = {{"tagging", ""}}}));
    const auto tags = s3::read_tags(answer.body, kObjectTagsMax);
    if (!tags) co_return fail(Code::kInvalid, "{}", tags.error().message);
    std::ranges::move(labels_of(*tags), std::back_inserter(*labels));
  }
  set_label(*labels, metadata::LabelKind::kHeader, "etag", object.tag);
  const std::string md5 = md5_of(object, headers);
  CO_TRY(target, [&]() -> Result<std::string> {
    auto found = file_path(call, object.key);
    if (!found) return fail(Code::kInvalid, "{}", found.error().message);
    return *std::move(found);
  }());
  std::optional<ComparedSource> source;
  const auto put = co_await place(call, target, false, [&](std::string at) {
    remote.rewind();
    source.emplace(env_, remote, md5);
    PutOptions options;
    options.size = object.size;
    options.attributes.labels = *labels;
    if (const auto modified = http::parse_http_date(headers.get("last-modified")))
      options.modified = WallTime{*modified * 1'000'000'000};
    return client_.put(std::move(at), *source, std::move(options));
  });
  if (!put) co_return fail(Code::kIo, "{}", put.error().message);
  if (md5.empty()) ++counts_.without_digest;
  co_return true;
}

}  // namespace dogfs::nodes
