#include "nodes/backup/store/s3_store.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "core/env/compute.h"
#include "core/env/env.h"
#include "core/rpc/waits.h"
#include "core/s3/answers.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::backup {
namespace {

Result<void> believe_if(bool agrees) {
  if (agrees) return {};
  return fail(
      Code::kUnavailable,
      "that does not fit the request or the bucket's listing: check the store, and any proxy");
}

bool is_asked_range(const nodes::S3Answer& answer, ObjectRange range) {
  const uint64_t size = answer.body.size();
  const std::string_view header = answer.headers.get("content-range");
  const uint64_t end = range.offset + size;
  const bool ends_object = range.object_bytes > 0 ? end == range.object_bytes
                                                  : header.ends_with(fmt::format("/{}", end));
  return size > 0 && header.starts_with(fmt::format("bytes {}-{}/", range.offset, end - 1)) &&
         (size == range.length || (ends_object && (size < range.length || range.length == 0)));
}

// Tells an S3 object from a web server's page, which may have an ETag too, but has a text type.
bool looks_like_object(const nodes::S3Answer& answer) {
  return answer.status == 200 && answer.headers.has("etag") &&
         answer.headers.has("content-length") &&
         !answer.headers.get("content-type").starts_with("text/");
}

// Repeats a call while `got_page` says that a proxy's page has answered it. The listing that agreed
// with the page may omit a key, and has just shown that the store can be reached.
Task<Result<nodes::S3Answer>> ask_past_pages(nodes::BucketClient& client, nodes::BucketCall call,
                                             bool* got_page) {
  constexpr int kPagesBelieved = 3;
  for (int pages = 1;; ++pages) {
    *got_page = false;
    auto answer = co_await client.ask(call);
    const bool has_failed = !answer && !answer.error().is(Code::kNotFound);
    if (!*got_page || has_failed || pages == kPagesBelieved) co_return answer;
  }
}

Task<std::string> offloaded_md5(Env& env, Buffer bytes) {
  return offload(env, bytes.size(),
                 [bytes] { return s3::Digest::of(s3::Algorithm::kMd5, bytes.text()); });
}

Task<Result<void>> check_no_content(const nodes::S3Answer* answer) {
  co_return believe_if(answer->body.empty());
}

}  // namespace

S3Store::S3Store(Env& env, S3StoreOptions options)
    : env_(env), client_(env, std::move(options), waits::kBackupStore, kObjectBytesMax) {}

std::string S3Store::path_of(const std::string& name) const {
  return '/' + client_.options().prefix + name;
}

Task<Result<void>> S3Store::visit_listing(std::string name_prefix, bool versions, Visit visit) {
  const std::string prefix = client_.options().prefix + name_prefix;
  std::set<http::Query> asked;
  for (http::Query from; asked.insert(from).second;) {
    CO_TRY(page, co_await client_.list(prefix, versions, from));
    for (s3::ListedObject& object : page.objects) {
      if (!object.key.starts_with(prefix)) continue;
      object.key.erase(0, client_.options().prefix.size());
      visit(object);
    }
    if (page.next.empty()) co_return Result<void>();
    from = std::move(page.next);
  }
  co_return fail(Code::kIo, "the store's listing of {:?} repeats its pages; check the store",
                 prefix);
}

Task<Result<std::vector<StoredObject>>> S3Store::list(std::string folder) {
  std::vector<StoredObject> all;
  const auto add = [&](const s3::ListedObject& object) {
    all.push_back({object.key, object.size});
  };
  CO_TRY_VOID(co_await visit_listing(folder + '/', false, add));
  co_return all;
}

Task<Result<std::optional<uint64_t>>> S3Store::listed_size(std::string name) {
  std::optional<uint64_t> size;
  const auto listed = co_await visit_listing(name, false, [&](const s3::ListedObject& object) {
    if (object.key == name) size = object.size;
  });
  if (listed) co_return size;
  // A listing that is "not found" says nothing about the object.
  co_return fail(listed.error().is(Code::kNotFound) ? listed.error().as(Code::kIo)
                                                    : listed.error());
}

// Checks that a put reached the store. The ETag may not prove it: with KMS it is not the MD5.
Task<Result<void>> S3Store::check_put(const nodes::S3Answer* answer, StoredObject object,
                                      std::string md5) {
  if (answer->headers.get("etag").contains(s3::to_hex(md5))) co_return Result<void>();
  CO_TRY(size, co_await listed_size(object.name));
  co_return believe_if(size == object.bytes && !answer->body.contains('<'));
}

// A bucket with object lock demands Content-MD5.
Task<Result<void>> S3Store::put(std::string name, Buffer bytes) {
  nodes::S3Request request{.method = "PUT", .path = path_of(name), .body = bytes};
  const std::string md5 = co_await offloaded_md5(env_, bytes);
  request.headers.add("content-md5", s3::to_base64(md5));
  const auto check = [&](const nodes::S3Answer& answer) {
    return check_put(&answer, {name, bytes.size()}, md5);
  };
  CO_TRY_VOID(co_await client_.ask({std::move(request), check}));
  co_return Result<void>();
}

// Checks that a GET's response is the store's own. Some proxies replace NoSuchKey with their own
// page, so a doubtful response is compared with the bucket's listing.
Task<Result<void>> S3Store::check_get(const nodes::S3Answer* answer, std::string name,
                                      ObjectRange range) {
  if (answer->status == 206) co_return believe_if(is_asked_range(*answer, range));
  if (answer->good() && range.object_bytes > 0)
    co_return believe_if(answer->body.size() == range.object_bytes);
  if (looks_like_object(*answer)) co_return Result<void>();
  CO_TRY(size, co_await listed_size(std::move(name)));
  if (answer->status == 404 && !size) co_return fail(Code::kNotFound, "it lists no such object");
  co_return believe_if(answer->good() && size == answer->body.size());
}

Task<Result<nodes::S3Answer>> S3Store::get_answer(std::string name, ObjectRange range) {
  bool got_page = false;
  const auto check = [&](const nodes::S3Answer& answer) {
    got_page = answer.status == 404;
    return check_get(&answer, name, range);
  };
  nodes::BucketCall call{
      .request = {.path = path_of(name)}, .check = check, .checks_404_pages = true};
  if (range.length > 0)
    call.request.headers.add(
        "range", fmt::format("bytes={}-{}", range.offset, range.offset + range.length - 1));
  auto answer = co_await ask_past_pages(client_, std::move(call), &got_page);
  if (answer || !answer.error().is(Code::kDenied)) co_return answer;
  // Some access policies turn NoSuchKey into AccessDenied.
  if (const auto size = co_await listed_size(name); size && !*size)
    answer.error().code = Code::kNotFound;
  co_return answer;
}

Task<Result<bool>> S3Store::has_other_checksum(std::string name, Buffer bytes) {
  CO_TRY(answer, co_await get_answer(name, {0, bytes.empty() ? 0U : 1U, bytes.size()}));
  const std::string md5 = s3::to_hex(co_await offloaded_md5(env_, bytes));
  std::string etag = http::lower_case(answer.headers.get("etag"));
  std::erase(etag, '"');
  co_return etag.size() == md5.size() && etag != md5 &&
      !answer.headers.get("x-amz-server-side-encryption").starts_with("aws:kms");
}

Task<Result<Buffer>> S3Store::get(std::string name, ObjectRange range) {
  CO_TRY(answer, co_await get_answer(std::move(name), range));
  Buffer bytes = Buffer::take(std::move(answer.body));
  if (range.length == 0 || answer.status == 206) co_return bytes;
  // The store has ignored the range.
  co_return Buffer::copy(bytes.text().substr(std::min(range.offset, bytes.size()), range.length));
}

Task<Result<void>> S3Store::check_remove(const nodes::S3Answer* answer, std::string name) {
  if (answer->status == 204) co_return Result<void>();
  CO_TRY(size, co_await listed_size(std::move(name)));
  co_return believe_if(!size);
}

Task<Result<void>> S3Store::remove(std::string name) {
  bool got_page = false;
  const auto check = [&](const nodes::S3Answer& answer) {
    got_page = !answer.body.empty();
    return check_remove(&answer, name);
  };
  nodes::BucketCall call{.request = {.method = "DELETE", .path = path_of(name)},
                         .check = check,
                         .checks_404_pages = true};
  const auto answer = co_await ask_past_pages(client_, std::move(call), &got_page);
  if (!answer && !answer.error().is(Code::kNotFound)) co_return fail(answer.error());
  co_return Result<void>();
}

Task<Result<std::vector<S3Store::HiddenObject>>> S3Store::list_hidden(std::string name_prefix) {
  struct History {
    bool has_version = false;
    bool is_hidden = false;
    std::vector<std::string> markers;
  };
  std::map<std::string, History> histories;
  const auto add = [&](const s3::ListedObject& entry) {
    History& history = histories[entry.key];
    if (!entry.marker) history.has_version = true;
    if (!entry.marker || entry.version.empty()) return;
    history.is_hidden = history.is_hidden || entry.latest;
    history.markers.push_back(entry.version);
  };
  CO_TRY_VOID(co_await visit_listing(std::move(name_prefix), true, add));
  std::vector<HiddenObject> hidden;
  for (auto& [name, history] : histories)
    if (history.has_version && history.is_hidden)
      hidden.push_back({name, std::move(history.markers)});
  co_return hidden;
}

Task<Result<void>> S3Store::remove_markers(HiddenObject object) {
  const auto check = [](const nodes::S3Answer& answer) { return check_no_content(&answer); };
  for (const std::string& marker : object.markers) {
    const auto answer = co_await client_.ask(
        {{.method = "DELETE", .path = path_of(object.name), .query = {{"versionId", marker}}},
         check});
    if (!answer && !answer.error().is(Code::kNotFound)) co_return fail(answer.error());
  }
  co_return Result<void>();
}

}  // namespace dogfs::backup
