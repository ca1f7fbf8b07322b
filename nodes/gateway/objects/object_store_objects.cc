// ObjectStore: objects and their versions.
#include <algorithm>
#include <utility>

#include "core/namespace/api/objects/labels.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/client/read/read_path.h"
#include "nodes/gateway/objects/attempts.h"
#include "nodes/gateway/objects/growing_files.h"

namespace dogfs::nodes {
namespace {

// Truncates a listing's parameters. No key is longer than a path, so the result stays the same.
metadata::KeyRange within_bounds(metadata::KeyRange range) {
  for (std::string* text : {&range.prefix, &range.delimiter, &range.after})
    text->resize(std::min(text->size(), limits::kPathBytesMax));
  range.after_id.resize(std::min(range.after_id.size(), limits::kVersionIdBytesMax));
  return range;
}

}  // namespace

s3::Result<std::vector<std::string>> condition_etags(std::string_view header, bool strong) {
  std::vector<std::string> out;
  for (size_t at = 0; at <= header.size();) {
    const size_t comma = std::min(header.find(',', at), header.size());
    std::string_view etag = http::trimmed(header.substr(at, comma - at));
    at = comma + 1;
    if (etag.starts_with("W/") && !strong) etag.remove_prefix(2);
    // Strip the quotes, which S3 clients may omit. A quoted "*" stays quoted: it is no wildcard.
    if (etag.size() >= 2 && etag.starts_with('"') && etag.ends_with('"') && etag != "\"*\"")
      etag = etag.substr(1, etag.size() - 2);
    if (out.size() == limits::kConditionTagsMax || etag.size() > limits::kLabelNameBytesMax)
      return s3::refuse(s3::ErrorCode::kInvalidArgument,
                        "A condition may name {} ETags of {} bytes each", limits::kConditionTagsMax,
                        limits::kLabelNameBytesMax);
    out.emplace_back(etag);
  }
  return out;
}

Task<s3::Result<metadata::ObjectVersion>> ObjectStore::find(ObjectRequest& request,
                                                            bool with_parts) {
  CO_TRY_VOID(co_await admit(request));
  CO_TRY_VOID(check_key(request.key));
  if (!request.seen || with_parts) {
    ReadPath& reads = client_.read_path();
    const PlacesName name = location_cache_key(request.bucket_name, request.key, request.version);
    if (request.wanted && !with_parts && !request.revalidates)
      reads.prefetch_likely_range(name, *request.wanted, request.trace);
    CO_TRY(found, co_await ask<metadata::ObjectFound>(request, [&] {
             return metadata::ObjectQuery{object_name_of(request), with_parts, request.wanted};
           }));
    request.seen = std::move(found.object);
    request.location = std::move(found.location);
    if (request.location) reads.last_places.remember(name, *request.location, reads.env.now());
    if (request.wanted && !request.location) reads.last_places.forget(name);
  }
  request.admitted = false;  // the next call looks the object up again
  if (*request.seen) co_return **request.seen;
  co_return std::unexpected(refusal_of(request.version.empty()
                                           ? metadata::ObjectOutcome::kNoSuchKey
                                           : metadata::ObjectOutcome::kNoSuchVersion));
}

// The first lookup does not locate a file that is written in place or appended to, and writes keep
// a file's id. So a second lookup must confirm that the located bytes still match the ETag.
Task<Result<GetResult>> ObjectStore::read(ObjectRequest& request, metadata::ObjectVersion object,
                                          PacedSink& sink, GetOptions range) {
  range.location = std::exchange(request.location, {});
  if (!range.location && request.wanted) {
    Client& reader = reader_of(request);
    const auto sealed = has_unknown_end(object) ? request.wanted : std::nullopt;
    CO_TRY(location,
           co_await (object.appending ? locate_growing_file(reader, object.file, range.offset,
                                                            sealed ? range.length : UINT64_MAX)
                                      : reader.locate(object.file, range.offset)));
    CO_TRY(now, co_await reader.ask_objects<metadata::ObjectFound>(
                    metadata::ObjectQuery{object_name_of(request), false, sealed}));
    if (!now.object || !has_kept_bytes(object, *now.object))
      co_return fail(Code::kNotFound, "the object was changed before it was read");
    range.location = std::move(location);
  }
  range.file = object.file;
  range.hold = true;
  const uint64_t length = range.length;
  const auto snapshot_use = use_snapshot_of(request);
  CO_TRY(got, co_await reader_of(request).get("/", sink, std::move(range)));
  if (length == UINT64_MAX || got.bytes == length) co_return got;
  co_return fail(got.bytes == 0 ? Code::kNotFound : Code::kUnavailable,
                 "the object was truncated while it was read; read it again");
}

Task<s3::Result<metadata::KeyListing>> ObjectStore::list(ObjectRequest& request,
                                                         metadata::KeyRange range, bool versions,
                                                         bool with_tags) {
  range = within_bounds(std::move(range));
  co_return co_await ask<metadata::KeyListing>(request, [&] {
    return metadata::ObjectsQuery{bucket_name_of(request), range, versions, with_tags};
  });
}

Task<s3::Result<metadata::KeyListing>> ObjectStore::list_uploads(ObjectRequest& request,
                                                                 metadata::KeyRange range) {
  range = within_bounds(std::move(range));
  for (;;) {
    CO_TRY(page, co_await ask<metadata::KeyListing>(request, [&] {
             return metadata::UploadsQuery{bucket_name_of(request), range};
           }));
    bool outdated = false;
    for (const metadata::BegunUpload& upload : page.uploads) {
      CO_TRY(completed, co_await remove_if_completed(request, upload));
      outdated = outdated || completed;
    }
    if (!outdated) co_return std::move(page);
  }
}

Task<s3::Result<ChangedVersion>> ObjectStore::remove(ObjectRequest& request, ObjectDeletion how) {
  CO_TRY_VOID(co_await admit_labels(request, {}));
  CO_TRY(changed, co_await perform(request, [&] {
           return metadata::DeleteObject{object_name_of(request), how.conditions,
                                         how.bypass_governance, how.marker, how.modified};
         }));
  co_return version_of(std::move(changed));
}

Task<s3::Result<ChangedVersion>> ObjectStore::change(ObjectRequest& request,
                                                     ObjectChanges changes) {
  CO_TRY_VOID(co_await admit(request));
  for (int attempt = 0;; ++attempt) {
    Labels named;
    for (const metadata::LabelChange& label : changes().labels)
      named.push_back({label.kind, label.name, {}});
    CO_TRY_VOID(co_await admit_labels(request, std::move(named)));
    LabelChanges made = changes();
    CO_TRY(changed, co_await send(request.bucket, metadata::ChangeObject{object_name_of(request),
                                                                         std::move(made.labels),
                                                                         made.replace_tags}));
    if (changed.outcome == metadata::ObjectOutcome::kDone) co_return version_of(std::move(changed));
    CO_TRY_VOID(co_await recover(request, changed.outcome, attempt));
  }
}

}  // namespace dogfs::nodes
