#include "nodes/gateway/import/s3_import.h"

#include <algorithm>
#include <optional>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/namespace/path.h"
#include "core/s3/requests.h"
#include "nodes/gateway/objects/internal_call.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAnswerLimit = 60s;
constexpr uint64_t kRangeBytes = 8 * limits::kMiB;          // of an object, asked for at once
constexpr std::string_view kImportedLabel = "s3.imported";  // the tag that it came with
constexpr size_t kFailuresKept = 20;
constexpr int kAsksMax = 4;  // of a server that is busy
constexpr Duration kBusyPause = 500ms;

Error refusal(const S3Answer& answer) {
  const std::string why = s3::read_error(answer.body);
  const Code code = answer.status == 404   ? Code::kNotFound
                    : answer.status == 403 ? Code::kDenied
                    : answer.status == 501 ? Code::kUnsupported
                                           : Code::kUnavailable;
  return {code, why.empty() ? fmt::format("the server answered {}", answer.status) : why};
}

// Reads can be asked again.
Task<Result<S3Answer>> ask_patiently(Env& env, S3Client& client, S3Request request) {
  for (int i = 1;; ++i) {
    auto answer = co_await client.ask(request);
    const bool busy = !answer || (answer->status >= 500 && answer->status != 501);
    if (!busy || i == kAsksMax) {
      if (answer && !answer->good()) co_return fail(refusal(*answer));
      co_return answer;
    }
    co_await env.sleep(i * kBusyPause);
  }
}

http::Query version_query(const s3::ListedObject& object) {
  if (object.version.empty()) return {};
  return {{"versionId", object.version}};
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
  void rewind() {
    offset_ = 0;
    ready_ = {};
  }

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
    S3Request get{.path = path_, .query = version_query(object_)};
    get.headers.add("if-match", '"' + object_.tag + '"');
    if (object_.size > 0)
      get.headers.add("range", fmt::format("bytes={}-{}", offset,
                                           std::min(offset + kRangeBytes, object_.size) - 1));
    CO_TRY(answer, co_await ask_patiently(env_, client_, std::move(get)));
    const bool placed =
        offset == 0 ||
        answer.headers.get("content-range").starts_with(fmt::format("bytes {}-", offset));
    if (!placed || answer.body.size() > object_.size - offset)
      co_return fail(Code::kCorrupt, "the other store sent other bytes than were asked for");
    co_return answer;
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

// The tag of an object that came in parts, or is encrypted with keys of its own, is no MD5.
std::string md5_of(const s3::ListedObject& object, const http::Headers& headers) {
  const bool digest = object.tag.size() == 32 && object.tag.find('-') == std::string::npos;
  const bool encrypted = headers.get("x-amz-server-side-encryption").starts_with("aws:kms") ||
                         headers.has("x-amz-server-side-encryption-customer-algorithm");
  return digest && !encrypted ? object.tag : "";
}

bool was_written_since(const metadata::Attributes& here, const s3::ListedObject& object) {
  return find_label(here.inode.labels, metadata::LabelKind::kXattr, kImportedLabel) !=
             tag_of(here) &&
         modified_of(here) >= http::parse_iso_date(object.modified).value_or(0);
}

// Some stores list delete markers apart from the other versions: then only times tell the order.
std::vector<s3::ListedObject> newest_first(const std::vector<s3::ListedObject>& listed) {
  const auto like_first = [&](const auto& one) { return one.marker == listed.front().marker; };
  if (!std::ranges::is_partitioned(listed, like_first)) return listed;
  const auto others = std::ranges::partition_point(listed, like_first);
  std::vector<s3::ListedObject> out;
  std::merge(listed.begin(), others, others, listed.end(), std::back_inserter(out),
             [](const auto& a, const auto& b) {
               return std::tie(a.latest, a.modified) > std::tie(b.latest, b.modified);
             });
  return out;
}

}  // namespace

S3Import::S3Import(Env& env, Client& client, ImportRequest request,
                   std::function<void(const ImportCounts&)> progress)
    : env_(env), client_(client), request_(std::move(request)), progress_(std::move(progress)) {}

Task<Result<ImportCounts>> S3Import::run() {
  S3Client client(env_, request_.from, kAnswerLimit, 2 * kRangeBytes);
  CO_TRY(versions, co_await has_versions(client));
  versions_ = versions;
  std::map<std::string, Versions> listed;
  http::Query from;
  do {
    CO_TRY(page, co_await list(client, from));
    if (from.empty()) CO_TRY_VOID(co_await make_bucket());
    if (!from.empty() && from == page.next)
      co_return fail(Code::kInvalid, "the other store gives the same page again and again");
    from = std::move(page.next);
    for (const s3::ListedObject& object : page.objects) listed[object.key].push_back(object);
    std::vector<Versions> keys;
    while (listed.size() > (from.empty() ? 0 : 1))  // the next page may have more of the last key
      keys.push_back(std::move(listed.extract(listed.begin()).mapped()));
    size_t next = 0;
    co_await nursery(env_, [&](Nursery& children) {
      for (uint32_t i = 0; i < request_.at_once; ++i) children.spawn(copy_some(keys, next));
      return children.join();
    });
  } while (!from.empty());
  co_return counts_;
}

Task<Result<bool>> S3Import::has_versions(S3Client& client) {
  if (request_.latest_only) co_return false;
  const auto answer = co_await ask_patiently(
      env_, client, {.path = '/' + request_.bucket, .query = {{"versioning", ""}}});
  if (answer) co_return s3::read_versioning(answer->body).has_value();
  if (answer.error().is(Code::kUnsupported)) co_return false;
  CO_TRY_VOID(co_await list(client, {}));  // its error says more
  co_return fail(answer.error().code,
                 "the other store does not tell whether {} has versions ({}); give --latest to do "
                 "without them",
                 request_.bucket, answer.error().message);
}

Task<Result<void>> S3Import::make_bucket() {
  const auto made = co_await client_.make_directory('/' + request_.to, false, std::nullopt);
  if (!made && !made.error().is(Code::kExists)) co_return fail(made.error());
  if (!versions_) co_return Result<void>();
  InternalCall bucket(env_, client_, request_.to, "");
  co_return from_s3(co_await change_versioning(bucket.call, true));
}

Task<Result<s3::ListedPage>> S3Import::list(S3Client& client, http::Query from) {
  S3Request get{.path = '/' + request_.bucket, .query = std::move(from)};
  get.query.emplace_back(versions_ ? "versions" : "list-type", versions_ ? "" : "2");
  get.query.emplace_back("encoding-type", "url");
  if (!request_.prefix.empty()) get.query.emplace_back("prefix", request_.prefix);
  auto answer = co_await ask_patiently(env_, client, std::move(get));
  if (!answer) co_return fail(answer.error().in(fmt::format("the bucket {}", request_.bucket)));
  co_return from_s3(s3::read_listing(answer->body));
}

Task<> S3Import::copy_some(std::vector<Versions>& keys, size_t& next) {
  S3Client client(env_, request_.from, kAnswerLimit, 2 * kRangeBytes);
  while (next < keys.size()) {
    const Versions& versions = keys[next++];
    if (const auto copied = co_await copy_key(client, versions); !copied) {
      ++counts_.failed;
      if (counts_.failures.size() < kFailuresKept)
        counts_.failures.push_back(
            fmt::format("{}: {}", metadata::shown(versions.front().key), copied.error().message));
    }
    if (progress_) progress_(counts_);
  }
}

// From the oldest version on that is newer than all which are here. A failure ends it, so that
// their order stays.
Task<Result<void>> S3Import::copy_key(S3Client& client, Versions versions) {
  versions = newest_first(versions);
  InternalCall here(env_, client_, request_.to, versions.front().key);
  S3Call& call = here.call;
  CO_TRY(there, from_s3(co_await all_versions(call, call.key)));
  if (!versions_ && there.size() > 1) there.resize(1);
  std::set<std::pair<std::string, std::string>> known;
  for (const FoundObject& one : there)
    known.emplace(versions_ ? version_id(one.attributes) : "",
                  is_marker(one.attributes) ? "" : tag_of(one.attributes));
  const auto is_here = [&](const auto& one) {
    return known.contains({one.version, one.marker ? "" : one.tag});
  };
  auto next = std::ranges::find_if(versions, is_here);
  // A null version may have come by itself, without those before it.
  if (versions.end() - next > 1 && next->version == "null" && !is_here(next[1]))
    next = std::find_if(next + 1, versions.end(), is_here);
  counts_.left_alone += static_cast<uint64_t>(versions.end() - next);
  while (next != versions.begin()) {
    const s3::ListedObject& object = *--next;
    CO_TRY(version, from_s3(co_await new_version(call, call.key)));
    if (!version.keep && !there.empty() && was_written_since(there.front().attributes, object))
      co_return fail(Code::kExists,
                     "the object here is newer; remove it to import the older object");
    if (versions_) version.id = object.version == "null" ? "" : object.version;
    if (object.marker && version.keep)
      CO_TRY_VOID(from_s3(co_await remove_latest(call, call.key, version)));
    else
      CO_TRY_VOID(co_await copy(client, call, object, version));
    if (version.keep && version.id.empty()) co_await forget_null(call, call.key);
    ++counts_.objects;
    counts_.bytes += object.size;
  }
  co_return Result<void>();
}

Task<Result<void>> S3Import::copy(S3Client& client, S3Call& call, s3::ListedObject object,
                                  NewVersion version) {
  const std::string path = fmt::format("/{}/{}", request_.bucket, object.key);
  RemoteObject remote(env_, client, path, object);
  CO_TRY(headers, co_await remote.open());
  auto labels = labels_of(headers);
  if (!labels) co_return fail(Code::kInvalid, "{}", labels.error().message);
  if (headers.has("x-amz-tagging-count")) {
    http::Query query = version_query(object);
    query.emplace_back("tagging", "");
    CO_TRY(answer, co_await ask_patiently(env_, client, {.path = path, .query = query}));
    const auto tags = s3::read_tags(answer.body, kObjectTagsMax);
    if (!tags) co_return fail(Code::kInvalid, "{}", tags.error().message);
    std::ranges::move(labels_of(*tags), std::back_inserter(*labels));
  }
  set_label(*labels, metadata::LabelKind::kHeader, "etag", object.tag);
  const std::string md5 = md5_of(object, headers);
  version.label(*labels);
  set_label(*labels, metadata::LabelKind::kXattr, kImportedLabel, object.tag);
  CO_TRY(target, from_s3(file_path(call, object.key)));
  std::optional<ComparedSource> source;
  const auto put = co_await place(call, target, {}, [&](std::string at) {
    remote.rewind();
    source.emplace(env_, remote, md5);
    PutOptions options;
    options.size = object.size;
    options.keep = version.keep;
    options.attributes.labels = *labels;
    if (const auto modified = http::parse_http_date(headers.get("last-modified")))
      options.modified = WallTime{*modified * 1'000'000'000};
    return client_.put(std::move(at), *source, std::move(options));
  });
  if (!put) co_return fail(Code::kIo, "{}", put.error().message);
  if (headers.has("x-amz-object-lock-mode") || headers.get("x-amz-object-lock-legal-hold") == "ON")
    ++counts_.unlocked;
  if (md5.empty()) ++counts_.without_digest;
  co_return Result<void>();
}

}  // namespace dogfs::nodes
