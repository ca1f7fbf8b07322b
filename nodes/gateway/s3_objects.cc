// Objects: stored, copied and removed. Reading them is in s3_reads.cc.

#include <algorithm>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/s3/requests.h"
#include "nodes/gateway/object_body.h"
#include "nodes/gateway/object_labels.h"
#include "nodes/gateway/object_place.h"
#include "nodes/gateway/object_store.h"
#include "nodes/gateway/s3_handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

constexpr size_t kDeletionsAtOnce = 16;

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

}  // namespace

Task<Done> put_object(S3Call& call) {
  CO_TRY(labels, labels_of(call.headers()));
  CO_TRY(expected, ObjectBody::expected(call));
  const bool marker = call.key.ends_with('/') && expected.length == 0;
  ObjectBody body(call.env, call.exchange, std::move(expected));
  http::Headers headers;
  if (marker) {
    CO_TRY_VOID(co_await check_bucket(call));
    const auto none = co_await body.read(1);
    if (!none) co_return std::unexpected(body.refusal().value_or(translate(none.error())));
    CO_TRY_VOID(co_await put_marker(call, std::move(labels)));
    headers.add("etag", '"' + body.md5() + '"');
    co_return co_await call.answer(200, std::move(headers));
  }
  CO_TRY(path, file_path(call, call.key));
  CO_TRY(condition, co_await write_condition(call));
  CO_TRY(version, co_await new_version(call, call.key));
  CO_TRY_VOID(co_await store(call, body,
                             {.path = std::move(path),
                              .labels = std::move(labels),
                              .condition = condition,
                              .version = version,
                              .in_blocks = false}));
  if (version.versioning == Versioning::kSuspended) co_await forget_null(call, call.key);
  version.add_to(headers);
  headers.add("etag", '"' + body.md5() + '"');
  add_checksum(body, headers);
  co_return co_await call.answer(200, std::move(headers));
}

Task<Done> copy_object(S3Call& call) {
  CO_TRY(source, co_await find_copy_source(call));
  const std::string_view directive = call.headers().get("x-amz-metadata-directive");
  const std::string_view tag_directive = call.headers().get("x-amz-tagging-directive");
  const bool itself = source.bucket == call.bucket && source.key == call.key;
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

namespace {

// What is not there is removed, too.
Task<s3::Result<>> remove_unversioned(S3Call& call, std::string key, FoundObject found) {
  if (found.is_directory()) {
    metadata::SetAttributes change;  // what is in it stays
    change.path = found.path;
    change.labels = {{LabelKind::kXattr, std::string(metadata::kImpliedLabel), ""}};
    CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
    co_await prune(call, found.path + "/");
    co_return s3::Result<>();
  }
  const auto removed = co_await call.client.remove(
      metadata::Remove{.path = found.path, .version = found.attributes.version()});
  // Another has taken its place: that is newer than this request, which comes before it.
  const bool gone =
      !removed && (removed.error().is(Code::kNotFound) || removed.error().is(Code::kPrecondition));
  if (!removed && !gone) co_return std::unexpected(translate(removed.error()));
  co_await prune(call, found.path);
  co_return s3::Result<>();
}

// `tag`: that the object must have.
Task<s3::Result<Removal>> remove_object(S3Call& call, s3::DeletedKey key) {
  auto found = key.version.empty() ? co_await find_latest(call, key.key)
                                   : co_await find_version(call, key.key, key.version);
  const bool missing = !found && (found.error().code == ErrorCode::kNoSuchKey ||
                                  found.error().code == ErrorCode::kNoSuchVersion);
  if (!found && (!missing || key.tag)) co_return std::unexpected(found.error());
  if (key.tag && !http::names_tag(*key.tag, tag_of(found->attributes)))
    co_return s3::refuse(ErrorCode::kPreconditionFailed,
                         "At least one of the pre-conditions you specified did not hold");
  if (!key.version.empty()) co_return co_await remove_one(call, key.key, key.version);
  CO_TRY(versioning, co_await versioning_of(call));
  const bool directory = found && found->is_directory();
  if (versioning != Versioning::kNever && !directory)
    co_return co_await remove_latest(call, key.key);
  if (found) CO_TRY_VOID(co_await remove_unversioned(call, key.key, *std::move(found)));
  co_return Removal();
}

struct Deletions {
  S3Call& call;
  const s3::Deletion& asked;
  size_t next = 0;
  std::vector<s3::Result<Removal>> results;
};

// Versions of one key one after another: each removal may make another one the latest.
Task<> remove_some(Deletions& work) {
  const auto& keys = work.asked.keys;
  while (work.next < keys.size()) {
    size_t i = work.next;
    while (work.next < keys.size() && keys[work.next].key == keys[i].key) ++work.next;
    for (const size_t end = work.next; i < end; ++i)
      work.results[i] = co_await remove_object(work.call, keys[i]);
  }
}

Task<> remove_all(Nursery& children, Deletions& work) {
  for (size_t i = 0; i < kDeletionsAtOnce; ++i) children.spawn(remove_some(work));
  co_await children.join();
}

}  // namespace

Task<Done> delete_object(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  s3::DeletedKey key{.key = call.key, .version = call.parameter("versionId"), .tag = {}};
  if (const auto match = call.headers().find("if-match")) key.tag = *match;
  CO_TRY(removed, co_await remove_object(call, std::move(key)));
  http::Headers headers;
  removed.add_to(headers);
  co_return co_await call.answer(204, std::move(headers));
}

Task<Done> delete_objects(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(asked, s3::read_deletion(body));
  std::ranges::sort(asked.keys, {}, &s3::DeletedKey::key);
  Deletions work{
      .call = call, .asked = asked, .results = std::vector<s3::Result<Removal>>(asked.keys.size())};
  co_await nursery(call.env, [&](Nursery& children) { return remove_all(children, work); });
  s3::XmlWriter xml("DeleteResult");
  for (size_t i = 0; i < asked.keys.size(); ++i) {
    const auto& result = work.results[i];
    if (result && asked.quiet) continue;
    const auto element = xml.in(result ? "Deleted" : "Error");
    xml.text("Key", asked.keys[i].key);
    if (!asked.keys[i].version.empty()) xml.text("VersionId", asked.keys[i].version);
    if (result && result->marker)
      xml.flag("DeleteMarker", true).text("DeleteMarkerVersionId", result->version);
    if (!result) {
      xml.text("Code", error_name(result.error().code));
      xml.text("Message", result.error().message);
    }
  }
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
