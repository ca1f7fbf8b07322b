// ObjectStore: objects and their versions.
#include <algorithm>

#include "core/namespace/cluster_version.h"
#include "core/namespace/objects/key_path.h"
#include "nodes/gateway/objects/attempts.h"
#include "nodes/gateway/objects/old_cluster.h"

namespace dogfs::nodes {
namespace {

ChangedVersion version_of(metadata::ObjectChanged changed) {
  return {std::move(changed.version), changed.delete_marker, changed.modified};
}

// No key is longer than a path, so the rest of a longer text decides nothing.
metadata::KeyRange within_bounds(metadata::KeyRange range) {
  for (std::string* text : {&range.prefix, &range.delimiter, &range.after})
    text->resize(std::min(text->size(), limits::kPathBytesMax));
  range.after_id.resize(std::min(range.after_id.size(), limits::kVersionIdBytesMax));
  return range;
}

Labels labels_of_body(Labels labels, const ObjectBody& body) {
  if (!find_label(labels, metadata::LabelKind::kHeader, metadata::kEtagLabel))
    set_label(labels, metadata::LabelKind::kHeader, metadata::kEtagLabel, body.md5());
  if (body.checksum()) set_checksum(labels, *body.checksum());
  return labels;
}

s3::Result<> check_source(const ObjectRequest& from, const metadata::ObjectVersion& source) {
  if (!source.delete_marker) return {};
  if (from.version.empty()) return std::unexpected(refusal_of(metadata::ObjectOutcome::kNoSuchKey));
  return s3::refuse(s3::ErrorCode::kInvalidRequest,
                    "The source is a delete marker; copy another version");
}

}  // namespace

s3::Result<std::vector<std::string>> condition_etags(std::string_view header, bool strong) {
  std::vector<std::string> out;
  for (size_t at = 0; at <= header.size();) {
    const size_t comma = std::min(header.find(',', at), header.size());
    std::string_view etag = http::trimmed(header.substr(at, comma - at));
    at = comma + 1;
    if (etag.starts_with("W/") && !strong) etag.remove_prefix(2);
    // Clients of S3 leave the quotes out. In quotes a star is an ETag like any other.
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
    CO_TRY(found, co_await ask<metadata::ObjectFound>(request, [&] {
             return metadata::ObjectQuery{object_name_of(request), with_parts, request.wanted};
           }));
    request.seen = std::move(found.object);
    request.location = std::move(found.location);
  }
  request.admitted = false;  // the next call looks again
  if (*request.seen) co_return **request.seen;
  co_return std::unexpected(refusal_of(request.version.empty()
                                           ? metadata::ObjectOutcome::kNoSuchKey
                                           : metadata::ObjectOutcome::kNoSuchVersion));
}

Task<Result<GetResult>> ObjectStore::read(metadata::FileHandle file, ByteSink& sink,
                                          GetOptions range) {
  range.file = file;
  range.hold = true;
  const uint64_t length = range.length;
  CO_TRY(got, co_await client_.get("/", sink, std::move(range)));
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
  co_return co_await ask<metadata::KeyListing>(
      request, [&] { return metadata::UploadsQuery{bucket_name_of(request), range}; });
}

Task<s3::Result<ChangedVersion>> ObjectStore::put(ObjectRequest& request, ObjectBody& body,
                                                  NewObject object) {
  metadata::ObjectWrite write{.name = {}, .conditions = object.conditions};
  return store(request, body, std::move(write), std::move(object));
}

// For the client, which knows no errors of S3: the reason for an error is left in `refusal`.
Task<Result<void>> ObjectStore::admit_again(ObjectRequest& request, metadata::ObjectOutcome outcome,
                                            int attempt, Labels labels,
                                            std::optional<s3::Error>& refusal) {
  auto again = co_await recover(request, outcome, attempt);
  if (again) again = co_await admit_labels(request, std::move(labels));
  if (again) co_return Result<void>();
  refusal = std::move(again).error();
  co_return fail(Code::kDenied, "{}", refusal->message);
}

Task<s3::Result<ChangedVersion>> ObjectStore::store(ObjectRequest& request, ObjectBody& body,
                                                    metadata::ObjectWrite write, NewObject object) {
  CO_TRY_VOID(co_await admit_labels(request, object.labels));
  body.hash_with(md5_);
  std::optional<s3::Error> refusal;
  int attempt = 0;
  const auto judge_again = [&](metadata::ObjectOutcome outcome) {
    return admit_again(request, outcome, attempt++, object.labels, refusal);
  };
  PutOptions options = std::move(object.transfer);
  options.object = [&] {
    write.name = object_name_of(request);
    write.name.version = object.version;
    return write;
  };
  options.refused = judge_again;
  options.complete = [&](metadata::InodeAttributes& attributes) {
    attributes.labels =
        labels_of_body(write.part > 0 ? Labels() : with_granted(object.labels, request), body);
  };
  for (;;) {
    const bool old = request.bucket->info.cluster_version < metadata::kObjectRowsVersion;
    OldCluster old_cluster(env_, client_, request.bucket);
    auto stored =
        old ? co_await old_cluster.put(body, options)
            : co_await client_.put(*metadata::path_of_key(request.bucket_name, request.key), body,
                                   options);
    if (body.refusal()) co_return std::unexpected(*body.refusal());
    if (!stored) co_return std::unexpected(refusal.value_or(translate(stored.error())));
    if (stored->object.outcome == metadata::ObjectOutcome::kDone) {
      ChangedVersion out = version_of(std::move(stored->object));
      out.etag = *find_label(labels_of_body(object.labels, body), metadata::LabelKind::kHeader,
                             metadata::kEtagLabel);
      out.length = stored->bytes;
      out.checksum = body.checksum();
      co_return out;
    }
    if (!co_await judge_again(stored->object.outcome)) co_return std::unexpected(*refusal);
  }
}

Task<s3::Result<ChangedVersion>> ObjectStore::copy(ObjectRequest& from, ObjectRequest& to,
                                                   ObjectCopy how) {
  for (int attempt = 0;; ++attempt) {
    CO_TRY_VOID(co_await admit(to));
    CO_TRY(source, co_await find(from));
    CO_TRY_VOID(check_source(from, source));
    CO_TRY(labels, co_await how.labels(source));
    if (const auto checksum = checksum_of(source.labels); checksum && !checksum_of(labels))
      set_checksum(labels, *checksum);
    CO_TRY_VOID(co_await admit_labels(to, labels));
    const metadata::CopyObject operation{.from = object_name_of(from),
                                         .to = {object_name_of(to), how.conditions},
                                         .labels = with_granted(labels, to),
                                         .move = how.move};
    CO_TRY(changed, co_await send(to.bucket, operation));
    if (changed.outcome == metadata::ObjectOutcome::kDone) {
      ChangedVersion out = version_of(std::move(changed));
      out.etag = find_label(labels, metadata::LabelKind::kHeader, metadata::kEtagLabel)
                     .value_or(source.etag);
      out.length = source.length;
      out.checksum = checksum_of(labels);
      co_return out;
    }
    if (changed.outcome == metadata::ObjectOutcome::kAppending && source.appending)
      CO_TRY_VOID(co_await recover(from, changed.outcome, attempt));
    else
      CO_TRY_VOID(co_await recover(to, changed.outcome, attempt));
    CO_TRY_VOID(co_await admit_afresh(from));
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
