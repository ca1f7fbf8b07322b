// Objects: stored and copied.

#include <algorithm>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/s3/requests.h"
#include "nodes/gateway/objects/object_body.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/lifecycle.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

// A key with a slash at its end and no bytes is a directory, whoever made it.
Task<s3::Result<>> put_marker(S3Call& call, Labels labels) {
  CO_TRY(place, s3::place_of(call.key));
  const std::string path = call.bucket_path() + place.path;
  metadata::MakeDirectory make{.path = path, .parents = true, .policy = {}, .implied = true};
  CO_TRY_VOID(translate(co_await call.client.make_directory(std::move(make))));
  const auto found = co_await call.client.stat(path);
  if (!found) co_return std::unexpected(translate(found.error()));
  metadata::SetAttributes change;
  change.path = path;
  change.labels.push_back({LabelKind::kXattr, std::string(metadata::kImpliedLabel), {}});
  for (const metadata::Label& old : found->attributes.inode.labels)
    if (old.kind != LabelKind::kXattr) change.labels.push_back({old.kind, old.name, {}});
  for (metadata::Label& label : labels) {
    std::erase_if(change.labels, [&](const metadata::LabelChange& c) {
      return c.kind == label.kind && c.name == label.name;
    });
    change.labels.push_back({label.kind, std::move(label.name), std::move(label.value)});
  }
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  co_return s3::Result<>();
}

// Checked before the write, not with it: directories have no versions to compare.
Task<s3::Result<>> check_marker_conditions(S3Call& call) {
  CO_TRY(condition, co_await write_condition(call));
  if (!condition.absent) co_return s3::Result<>();
  const auto found = co_await find_latest(call, call.key);
  if (found)
    co_return s3::refuse(ErrorCode::kPreconditionFailed,
                         "At least one of the pre-conditions you specified did not hold");
  if (found.error().code != ErrorCode::kNoSuchKey) co_return std::unexpected(found.error());
  co_return s3::Result<>();
}

// A copy shares the blocks of its source, so no other checksum is computed.
s3::Result<> check_copied_checksum(const S3Call& call, const Labels& source) {
  const std::string_view asked = call.headers().get("x-amz-checksum-algorithm");
  const auto checksum = checksum_of(source);
  if (asked.empty() || (checksum && s3::parse_checksum_name(asked) == checksum->first)) return {};
  return s3::refuse(ErrorCode::kNotImplemented,
                    "CopyObject with another checksum algorithm than the source's is not "
                    "supported. Copy without the algorithm, or upload the object again.");
}

}  // namespace

Task<Done> put_object(S3Call& call) {
  CO_TRY(labels, labels_of(call.headers()));
  CO_TRY(expected, ObjectBody::expected(call));
  const bool locks = call.headers().has("x-amz-object-lock-mode") ||
                     call.headers().has("x-amz-object-lock-legal-hold");
  CO_TRY(path, file_path(call, call.key));
  const bool marker =
      call.key.ends_with('/') && expected.length == 0 && !locks && !co_await call.client.stat(path);
  ObjectBody body(call.env, call.exchange, std::move(expected));
  http::Headers headers;
  if (marker) {
    CO_TRY_VOID(co_await check_bucket(call));
    CO_TRY_VOID(co_await check_marker_conditions(call));
    const auto none = co_await body.read(1);
    if (!none) co_return std::unexpected(body.refusal().value_or(translate(none.error())));
    CO_TRY_VOID(co_await put_marker(call, std::move(labels)));
    headers.add("etag", '"' + body.md5() + '"');
    co_return co_await call.answer(200, std::move(headers));
  }
  CO_TRY(condition, co_await write_condition(call));
  CO_TRY(version, co_await new_version(call, call.key));
  CO_TRY_VOID(co_await store(call, body,
                             {.path = std::move(path),
                              .labels = labels,
                              .condition = condition,
                              .version = version,
                              .in_blocks = false}));
  if (version.versioning == Versioning::kSuspended) co_await forget_null(call, call.key);
  co_await add_expiration_header(call, std::move(labels), body.length().value_or(0),
                                 call.env.wall_now().seconds());
  version.add_to(headers);
  headers.add("etag", '"' + body.md5() + '"');
  add_checksum(body, headers);
  co_return co_await call.answer(200, std::move(headers));
}

Task<Done> copy_object(S3Call& call) {
  CO_TRY(source, co_await find_copy_source(call));
  CO_TRY_VOID(check_copied_checksum(call, source.object.attributes.inode.labels));
  const std::string_view directive = call.headers().get("x-amz-metadata-directive");
  const std::string_view tag_directive = call.headers().get("x-amz-tagging-directive");
  const bool itself = source.bucket == call.bucket && source.key == call.key &&
                      !call.headers().get("x-amz-copy-source").contains("?versionId=");
  if (itself && directive != "REPLACE" && !call.headers().has("x-amz-storage-class"))
    co_return s3::refuse(ErrorCode::kInvalidRequest,
                         "This copy request is illegal because it is trying to copy an object to "
                         "itself without changing the object's metadata, storage class, website "
                         "redirect location or encryption attributes.");
  CO_TRY(asked, labels_of(call.headers()));
  // Digests stay with the bytes; metadata and tags come from the source or from the request.
  Labels labels;
  for (const metadata::Label& label : source.object.attributes.inode.labels) {
    const bool tag = label.kind == LabelKind::kTag;
    const bool content = metadata::speaks_of_content(label) || label.name == kPartsLabel;
    if (content || (tag ? tag_directive : directive) != "REPLACE") labels.push_back(label);
  }
  for (metadata::Label& label : asked) {
    const bool tag = label.kind == LabelKind::kTag;
    if ((tag ? tag_directive : directive) == "REPLACE") labels.push_back(std::move(label));
  }
  CO_TRY(condition, co_await write_condition(call));
  CO_TRY(version, co_await new_version(call, call.key));
  CO_TRY(copied, co_await copy(call, source, in_order(std::move(labels)), condition, version));
  if (version.versioning == Versioning::kSuspended) co_await forget_null(call, call.key);
  s3::XmlWriter xml("CopyObjectResult");
  xml.text("LastModified", http::iso_date(modified_of(copied)));
  xml.text("ETag", '"' + tag_of(copied) + '"');
  HttpResponse response;
  response.headers.add("content-type", "application/xml");
  version.add_to(response.headers);
  if (const std::string id = version_id(source.object.attributes); id != "null")
    response.headers.add("x-amz-copy-source-version-id", id);
  (void)co_await call.exchange.answer(std::move(response), std::move(xml).end());
  co_return Done();
}

}  // namespace dogfs::nodes::s3api
