#include "nodes/gateway/objects/bucket_labels.h"

namespace dogfs::nodes {

Task<s3::Result<Labels>> bucket_labels(S3Call& call) {
  auto found = co_await call.client.stat(call.bucket_path());
  if (found && found->attributes.kind == metadata::EntryKind::kDirectory)
    co_return std::move(found->attributes.inode.labels);
  if (!found && !found.error().is(Code::kNotFound))
    co_return std::unexpected(translate(found.error()));
  co_return s3::refuse(s3::ErrorCode::kNoSuchBucket, "The specified bucket does not exist");
}

Task<s3::Result<std::string>> bucket_label(S3Call& call, std::string name) {
  CO_TRY(labels, co_await bucket_labels(call));
  co_return find_label(labels, metadata::LabelKind::kXattr, name).value_or("");
}

Task<s3::Result<>> set_bucket_label(S3Call& call, std::string name,
                                    std::optional<std::string> value) {
  CO_TRY(labels, co_await bucket_labels(call));
  if (value) set_label(labels, metadata::LabelKind::kXattr, name, *value);
  if (bytes_of(labels) > limits::kLabelsBytesMax)
    co_return s3::refuse(s3::ErrorCode::kEntityTooLarge,
                         "The policy, lifecycle, CORS rules and tags of a bucket may have {} bytes "
                         "together; shorten them",
                         limits::kLabelsBytesMax);
  metadata::SetAttributes change;
  change.path = call.bucket_path();
  change.labels = {{metadata::LabelKind::kXattr, std::move(name), std::move(value)}};
  const auto changed = co_await call.client.set_attributes(std::move(change));
  if (call.access != nullptr) call.access->forget_bucket(call.bucket);
  CO_TRY_VOID(translate(changed));
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes
