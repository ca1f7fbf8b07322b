#include "nodes/gateway/import/remote_bucket.h"

#include <algorithm>

#include "core/namespace/api/path.h"
#include "core/rpc/waits.h"
#include "nodes/gateway/objects/object_labels.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kRangeBytes = 8 * limits::kMiB;

// A store that ignores Range sends the whole object with 200.
bool is_range_of(const S3Answer& answer, const s3::ListedObject& object, uint64_t offset) {
  const uint64_t size = answer.body.size();
  if (answer.status != 206) return offset == 0 && size == object.size;
  return size > 0 && size <= object.size - offset &&
         answer.headers.get("content-range")
             .starts_with(fmt::format("bytes {}-{}/", offset, offset + size - 1));
}

Task<Result<void>> retry_unless(bool fits, const char* complaint) {
  if (fits) co_return Result<void>();
  co_return fail(Code::kUnavailable, "{}", complaint);
}

S3Request request_for_version(const s3::ListedObject& object) {
  S3Request get{.path = '/' + object.key};
  if (!object.version.empty()) get.query.emplace_back("versionId", object.version);
  return get;
}

}  // namespace

RemoteBucket::RemoteBucket(Env& env, const RemoteOptions& options)
    : client_(env, options, waits::kHttpSilence, 2 * kRangeBytes) {}

Task<Result<bool>> RemoteBucket::has_versions() {
  std::optional<bool> versioned;
  const auto check = [&](const S3Answer& answer) {
    versioned = s3::read_has_versions(answer.body);
    return retry_unless(versioned.has_value(), "that is no versioning configuration");
  };
  const auto answer = co_await client_.ask({{.path = "", .query = {{"versioning", ""}}}, check});
  if (!answer && !answer.error().is(Code::kUnsupported)) co_return fail(answer.error());
  co_return versioned.value_or(false);
}

Task<Result<s3::ListedPage>> RemoteBucket::list(std::string prefix, bool versions,
                                                http::Query from) {
  auto page = co_await client_.list(std::move(prefix), versions, std::move(from));
  if (!page && page.error().is(Code::kInvalid)) page.error().code = Code::kNotFound;
  co_return page;
}

Task<Result<S3Answer>> RemoteBucket::read(s3::ListedObject object, uint64_t offset) {
  S3Request get = request_for_version(object);
  get.headers.add("if-match", '"' + object.tag + '"');
  if (object.size > 0)
    get.headers.add("range", fmt::format("bytes={}-{}", offset,
                                         std::min(offset + kRangeBytes, object.size) - 1));
  const auto check = [&](const S3Answer& answer) {
    return retry_unless(is_range_of(answer, object, offset),
                        "it sent other bytes than were asked for");
  };
  co_return co_await client_.ask({.request = std::move(get), .check = check, .etag = object.tag});
}

Task<Result<std::vector<s3::Tag>>> RemoteBucket::tags(s3::ListedObject object) {
  S3Request get = request_for_version(object);
  get.query.emplace_back("tagging", "");
  const auto check = [](const S3Answer& answer) {
    return retry_unless(answer.body.contains("Tagging"), "that is no list of tags");
  };
  CO_TRY(answer, co_await client_.ask({std::move(get), check}));
  auto tags = s3::read_tags(answer.body, kObjectTagsMax);
  if (tags) co_return *std::move(tags);
  co_return fail(Code::kInvalid, "its tags are refused: {}", metadata::shown(tags.error().message));
}

}  // namespace dogfs::nodes
