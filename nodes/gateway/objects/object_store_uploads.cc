// ObjectStore: multipart uploads.
#include <algorithm>
#include <charconv>

#include "core/base/digest.h"
#include "core/env/env.h"
#include "nodes/gateway/objects/attempts.h"
#include "nodes/gateway/objects/completion.h"
#include "nodes/gateway/objects/object_encryption.h"

namespace dogfs::nodes {
namespace {

// Space that a completion leaves for the tags, the ACL and the lock that the object may get later.
constexpr size_t kSpareLabelBytes = 2 * limits::kKiB;
constexpr size_t kSpareObjectLabelBytes = 32 * limits::kKiB;

// Replaces an overlong upload id with an id that matches no upload.
std::string bounded_id(std::string id) { return id.size() <= limits::kNameBytesMax ? id : "-"; }

// The low bits of an upload's nonce are a digest of its bucket and key. So the id of an ended
// upload can be told from a wrong id, although the cluster keeps no row of it.
uint64_t upload_nonce_for(const ObjectRequest& request, uint64_t random) {
  constexpr uint64_t kDigestBits = 0xffffff;
  random &= ~kDigestBits;
  return random | (dogfs::Digest().add(random).add(request.bucket_name).add(request.key).value() &
                   kDigestBits);
}

// An id has 16 digits before its nonce, or 17 if it also names a directory.
bool was_issued_for(const ObjectRequest& request, std::string_view id) {
  if (id.size() != 32 && id.size() != 37) return false;
  const std::string_view digits = id.substr(id.size() == 32 ? 16 : 17, 16);
  uint64_t nonce = 0;
  std::from_chars(digits.begin(), digits.end(), nonce, 16);
  return nonce == upload_nonce_for(request, nonce);
}

// Checks the encryption headers of a request for an existing upload. The request need not name the
// ring key again, but is refused if it asks to encrypt an upload that began unencrypted.
s3::Result<> check_offered_key(const metadata::BegunUpload& upload, const s3::Encryption& offered,
                               bool needs_key) {
  const StoredEncryption stored = upload_encryption(upload);
  if (offered.kind == s3::EncryptionKind::kNone && !needs_key) return {};
  if (stored || offered.kind == s3::EncryptionKind::kNone)
    return check_customer_key(stored, offered);
  return s3::refuse(
      s3::ErrorCode::kInvalidRequest,
      "The upload was begun without encryption. Ask for it in CreateMultipartUpload.");
}

bool has_plain_part(const metadata::PartListing& upload) {
  return std::ranges::any_of(upload.parts, [](const auto& part) { return !part.encryption; });
}

// The first part with bytes says how the object is encrypted.
StoredEncryption encryption_of_parts(const metadata::PartListing& upload,
                                     const metadata::CompleteMultipart& plan) {
  StoredEncryption out;
  for (const metadata::NamedPart& named : plan.parts) {
    const auto part =
        std::ranges::lower_bound(upload.parts, named.number, {}, &metadata::UploadedPart::number);
    if (!out || part->length > 0) out = part->encryption;
    if (part->length > 0) break;
  }
  return out;
}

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
  if (checksum) {
    constexpr std::string_view kElement = "Checksum";
    set_label(
        labels, metadata::LabelKind::kXattr, metadata::kChecksumKindLabel,
        fmt::format("{} {}", s3::checksum_element(checksum->algorithm).substr(kElement.size()),
                    s3::checksum_type(checksum->whole)));
  }
  for (int attempt = 0;; ++attempt) {
    CO_TRY(chosen, co_await admit_new_object(request, labels, request.encryption));
    if (const std::string name = s3::ring_key_name(chosen); !name.empty())
      CO_TRY_VOID(co_await check_ring_key(name));
    metadata::BeginMultipart operation{object_name_of(request), with_granted(labels, request),
                                       upload_nonce_for(request, env_.random().next())};
    set_upload_encryption(env_, operation.labels, chosen);
    CO_TRY(begun, co_await send(request.bucket, std::move(operation)));
    if (begun.outcome == metadata::ObjectOutcome::kDone) {
      request.encryption = std::move(chosen);
      co_return std::move(begun.version);
    }
    CO_TRY_VOID(co_await recover(request, begun.outcome, attempt));
  }
}

Task<s3::Result<metadata::PartListing>> ObjectStore::list_parts(ObjectRequest& request,
                                                                std::string upload, uint32_t after,
                                                                uint32_t limit) {
  CO_TRY_VOID(co_await admit_labels(request, {}));
  CO_TRY(page, co_await ask<metadata::PartListing>(request, [&] {
           return metadata::PartsQuery{object_name_of(request), bounded_id(upload), after, limit};
         }));
  CO_TRY(completed, co_await remove_if_completed(request, page.upload));
  if (completed) co_return std::unexpected(refusal_of(metadata::ObjectOutcome::kNoSuchUpload));
  CO_TRY_VOID(check_offered_key(page.upload, request.encryption, false));
  for (metadata::UploadedPart& part : page.parts) open_checksums(part.labels, request.encryption);
  co_return std::move(page);
}

Task<s3::Result<ChangedVersion>> ObjectStore::put_part(ObjectRequest& request, std::string upload,
                                                       uint32_t number, ObjectBody& body,
                                                       PutOptions transfer) {
  if (number == 0 || number > limits::kPartsMax)
    co_return s3::refuse(s3::ErrorCode::kInvalidArgument, "A part number is from 1 to {}",
                         limits::kPartsMax);
  if (!request.upload || request.upload->id != upload) {
    CO_TRY(found, co_await list_parts(request, upload, 0, 0));
    request.upload = std::move(found.upload);
  }
  CO_TRY_VOID(check_offered_key(*request.upload, request.encryption, true));
  s3::Encryption fixed =
      encryption_of(upload_encryption(*request.upload), request.upload->labels, request.encryption);
  // Store each part in blocks of its own, so that the completion can join parts without copying.
  transfer.in_blocks = true;
  transfer.pack = false;
  co_return co_await store(request, body,
                           {.name = {}, .upload = bounded_id(upload), .part = number},
                           {.transfer = std::move(transfer)}, std::move(fixed));
}

// For a client that repeats a completion whose answer it lost: the object that the upload became.
Task<s3::Result<ChangedVersion>> ObjectStore::find_completed(ObjectRequest& request,
                                                             std::string upload, std::string etag) {
  request.admitted = false;
  auto found = co_await find(request);
  if (!found && found.error().code != s3::ErrorCode::kNoSuchKey)
    co_return std::unexpected(found.error());
  if (!found || found->etag != etag ||
      find_label(found->labels, metadata::LabelKind::kXattr, metadata::kUploadLabel) != upload)
    co_return std::unexpected(refusal_of(metadata::ObjectOutcome::kNoSuchUpload));
  if (!request.encryption.customer_key.empty())
    CO_TRY_VOID(check_customer_key(found->encryption, request.encryption));
  open_checksums(found->labels, request.encryption);
  const bool versioned = request.bucket->versioning != metadata::Versioning::kNever;
  co_return ChangedVersion{
      .version = versioned ? found->version : "",
      .modified = found->modified,
      .etag = found->etag,
      .length = found->length,
      .checksum = checksum_of(found->labels),
      .encryption = encryption_of(found->encryption, found->labels, request.encryption)};
}

Task<s3::Result<ChangedVersion>> ObjectStore::complete_upload(ObjectRequest& request,
                                                              std::string upload,
                                                              Completion completion) {
  const std::string etag = multipart_etag(completion.parts);
  for (int attempt = 0;; ++attempt) {
    const auto parts = co_await list_parts(request, upload, 0, limits::kPartsMax);
    if (!parts && parts.error().code == s3::ErrorCode::kNoSuchUpload) break;
    CO_TRY_VOID(parts);
    // As in S3, a completion needs the customer's key only for checksums.
    const bool needs_key = checksum_kind_of(parts->upload) || completion.checksum;
    CO_TRY_VOID(check_offered_key(parts->upload, request.encryption, needs_key));
    const bool old = is_on_old_cluster(*request.bucket);
    CO_TRY(plan, plan_completion(*parts, completion,
                                 old ? limits::kLabelsBytesMax - kSpareLabelBytes
                                     : limits::kObjectLabelsBytesMax - kSpareObjectLabelBytes));
    plan.to = {object_name_of(request), completion.conditions, upload};
    ChangedVersion out{
        .version = {}, .etag = etag, .length = plan.length, .checksum = checksum_of(plan.labels)};
    if (!old)
      out.encryption =
          encryption_of(encryption_of_parts(*parts, plan), plan.labels, request.encryption);
    seal_checksums(env_, plan.labels, request.encryption);
    auto sent = co_await submit(request.bucket, std::move(plan));
    if (!sent && sent.error().is(Code::kPrecondition) && !old && has_plain_part(*parts))
      co_return s3::refuse(s3::ErrorCode::kInvalidPart,
                           "Encryption was turned on or off during the upload. Upload the earlier "
                           "parts again.");
    CO_TRY(changed, to_s3_error(std::move(sent)));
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
  if (began_on_old_cluster(upload)) {
    ObjectRequest lookup{request.bucket_name, request.key};
    const auto found = co_await list_parts(lookup, upload, 0, 0);
    // list_parts() cleans up an upload that was already completed. The abort then reports it
    // missing.
    if (!found && found.error().code != s3::ErrorCode::kNoSuchUpload) CO_TRY_VOID(found);
  }
  CO_TRY_VOID(co_await perform(request, [&] {
    return metadata::AbortMultipart{object_name_of(request), bounded_id(upload)};
  }));
  co_return s3::Result<>();
}

Task<s3::Result<>> ObjectStore::ensure_aborted(ObjectRequest& request, std::string upload) {
  auto aborted = co_await abort_upload(request, upload);
  if (aborted || aborted.error().code != s3::ErrorCode::kNoSuchUpload ||
      !was_issued_for(request, upload))
    co_return aborted;
  ObjectRequest lookup{request.bucket_name, request.key};
  const auto current = co_await find(lookup);
  if (!current && current.error().code != s3::ErrorCode::kNoSuchKey) CO_TRY_VOID(current);
  const bool completed = current && find_label(current->labels, metadata::LabelKind::kXattr,
                                               metadata::kUploadLabel) == upload;
  co_return completed ? aborted : s3::Result<>();
}

}  // namespace dogfs::nodes
