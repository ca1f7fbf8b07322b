// ObjectStore: multipart uploads.
#include <algorithm>

#include "core/env/env.h"
#include "core/namespace/cluster_version.h"
#include "nodes/gateway/objects/attempts.h"
#include "nodes/gateway/objects/completion.h"

namespace dogfs::nodes {
namespace {

// For the tags, the ACL and the lock that an object may get later.
constexpr size_t kSpareLabelBytes = 2 * limits::kKiB;
constexpr size_t kSpareObjectLabelBytes = 32 * limits::kKiB;

// An id that is too long names no upload.
std::string bounded_id(std::string id) { return id.size() <= limits::kNameBytesMax ? id : "-"; }

}  // namespace

std::optional<s3::ChecksumKind> checksum_kind_of(const metadata::BegunUpload& upload) {
  const std::string text =
      find_label(upload.labels, metadata::LabelKind::kXattr, metadata::kChecksumKindLabel)
          .value_or("");
  const size_t space = std::min(text.find(' '), text.size());
  return s3::read_checksum_kind(text.substr(0, space),
                                text.substr(std::min(space + 1, text.size())))
      .value_or(std::nullopt);
}

Task<s3::Result<std::string>> ObjectStore::begin_upload(ObjectRequest& request, Labels labels,
                                                        std::optional<s3::ChecksumKind> checksum) {
  CO_TRY_VOID(co_await admit_labels(request, labels));
  if (checksum) {
    constexpr std::string_view kElement = "Checksum";
    set_label(
        labels, metadata::LabelKind::kXattr, metadata::kChecksumKindLabel,
        fmt::format("{} {}", s3::checksum_element(checksum->algorithm).substr(kElement.size()),
                    s3::checksum_type(checksum->whole)));
  }
  CO_TRY(begun, co_await perform(request, [&] {
           return metadata::BeginMultipart{object_name_of(request), with_granted(labels, request),
                                           env_.random().next()};
         }));
  co_return std::move(begun.version);
}

Task<s3::Result<metadata::PartListing>> ObjectStore::list_parts(ObjectRequest& request,
                                                                std::string upload, uint32_t after,
                                                                uint32_t limit) {
  CO_TRY_VOID(co_await admit_labels(request, {}));
  co_return co_await ask<metadata::PartListing>(request, [&] {
    return metadata::PartsQuery{object_name_of(request), bounded_id(upload), after, limit};
  });
}

Task<s3::Result<ChangedVersion>> ObjectStore::put_part(ObjectRequest& request, std::string upload,
                                                       uint32_t number, ObjectBody& body,
                                                       PutOptions transfer) {
  if (number == 0 || number > limits::kPartsMax)
    co_return s3::refuse(s3::ErrorCode::kInvalidArgument, "A part number is from 1 to {}",
                         limits::kPartsMax);
  // Only blocks can be joined without moving bytes.
  transfer.in_blocks = true;
  transfer.pack = false;
  co_return co_await store(request, body,
                           {.name = {}, .upload = bounded_id(std::move(upload)), .part = number},
                           {.transfer = std::move(transfer)});
}

// A client that has lost the answer asks again.
Task<s3::Result<ChangedVersion>> ObjectStore::find_completed(ObjectRequest& request,
                                                             std::string upload, std::string etag) {
  request.admitted = false;
  auto found = co_await find(request);
  if (!found && found.error().code != s3::ErrorCode::kNoSuchKey)
    co_return std::unexpected(found.error());
  if (!found || found->etag != etag ||
      find_label(found->labels, metadata::LabelKind::kXattr, metadata::kUploadLabel) != upload)
    co_return std::unexpected(refusal_of(metadata::ObjectOutcome::kNoSuchUpload));
  const bool versioned = request.bucket->versioning != metadata::Versioning::kNever;
  co_return ChangedVersion{.version = versioned ? found->version : "",
                           .modified = found->modified,
                           .etag = found->etag,
                           .length = found->length,
                           .checksum = checksum_of(found->labels)};
}

Task<s3::Result<ChangedVersion>> ObjectStore::complete_upload(ObjectRequest& request,
                                                              std::string upload,
                                                              Completion completion) {
  const std::string etag = multipart_etag(completion.parts);
  for (int attempt = 0;; ++attempt) {
    const auto parts = co_await list_parts(request, upload, 0, limits::kPartsMax);
    if (!parts && parts.error().code == s3::ErrorCode::kNoSuchUpload) break;
    CO_TRY_VOID(parts);
    const bool old = request.bucket->info.cluster_version < metadata::kObjectRowsVersion;
    CO_TRY(plan, plan_completion(*parts, completion,
                                 old ? limits::kLabelsBytesMax - kSpareLabelBytes
                                     : limits::kObjectLabelsBytesMax - kSpareObjectLabelBytes));
    plan.to = {object_name_of(request), completion.conditions, upload};
    ChangedVersion out{
        .version = {}, .etag = etag, .length = plan.length, .checksum = checksum_of(plan.labels)};
    CO_TRY(changed, co_await send(request.bucket, std::move(plan)));
    if (changed.outcome == metadata::ObjectOutcome::kNoSuchUpload) break;
    out.version = std::move(changed.version);
    out.modified = changed.modified;
    if (changed.outcome == metadata::ObjectOutcome::kDone) co_return out;
    CO_TRY_VOID(co_await recover(request, changed.outcome, attempt));
  }
  co_return co_await find_completed(request, std::move(upload), etag);
}

Task<s3::Result<>> ObjectStore::abort_upload(ObjectRequest& request, std::string upload) {
  CO_TRY_VOID(co_await admit_labels(request, {}));
  CO_TRY_VOID(co_await perform(request, [&] {
    return metadata::AbortMultipart{object_name_of(request), bounded_id(upload)};
  }));
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes
