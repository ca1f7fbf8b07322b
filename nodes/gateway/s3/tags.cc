// Tags of objects and of buckets: labels of their files and directories.

#include "core/s3/requests.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;

Task<s3::Result<FoundObject>> find_tagged(S3Call& call) {
  if (!call.key.empty()) co_return co_await find_object(call, call.key);
  CO_TRY_VOID(co_await check_bucket(call));
  CO_TRY(found, translate(co_await call.client.stat(call.bucket_path())));
  co_return FoundObject{call.bucket_path(), std::move(found.attributes)};
}

// Instead of those there are.
Task<s3::Result<>> replace_tags(S3Call& call, Labels tags) {
  CO_TRY(found, co_await find_tagged(call));
  metadata::SetAttributes change;
  change.path = found.path;
  for (const metadata::Label& old : found.attributes.inode.labels)
    if (old.kind == LabelKind::kTag && !find_label(tags, old.kind, old.name))
      change.labels.push_back({old.kind, old.name, {}});
  for (metadata::Label& tag : tags)
    change.labels.push_back({tag.kind, std::move(tag.name), std::move(tag.value)});
  if (change.labels.empty()) co_return s3::Result<>();
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
  co_return s3::Result<>();
}

}  // namespace

Task<Done> get_tags(S3Call& call) {
  CO_TRY(found, co_await find_tagged(call));
  const std::vector<s3::Tag> tags = tags_of(found.attributes.inode.labels);
  if (tags.empty() && call.key.empty())
    co_return s3::refuse(s3::ErrorCode::kNoSuchTagSet, "The TagSet does not exist");
  s3::XmlWriter xml("Tagging");
  {
    const auto set = xml.in("TagSet");
    for (const s3::Tag& tag : tags) {
      const auto element = xml.in("Tag");
      xml.text("Key", tag.name).text("Value", tag.value);
    }
  }
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_tags(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(tags, s3::read_tags(body, call.key.empty() ? kBucketTagsMax : kObjectTagsMax));
  CO_TRY_VOID(co_await replace_tags(call, labels_of(tags)));
  co_return co_await call.answer(call.key.empty() ? 204 : 200);
}

Task<Done> delete_tags(S3Call& call) {
  CO_TRY_VOID(co_await replace_tags(call, {}));
  co_return co_await call.answer(204);
}

}  // namespace dogfs::nodes::s3api
