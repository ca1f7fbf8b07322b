// Tags of buckets and objects.

#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/reads.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/settings/settings.h"

namespace dogfs::nodes::s3api {
namespace {

s3::XmlWriter tagging_document(const std::vector<s3::Tag>& tags) {
  s3::XmlWriter xml("Tagging");
  {
    const auto set = xml.in("TagSet");
    for (const s3::Tag& tag : tags) {
      const auto element = xml.in("Tag");
      xml.text("Key", s3::xml_text(tag.name)).text("Value", s3::xml_text(tag.value));
    }
  }
  return xml;
}

LabelChanges replaced_tags(const Labels& tags) {
  LabelChanges changes{.replace_tags = true};
  for (const metadata::Label& tag : tags) changes.labels.push_back({tag.kind, tag.name, tag.value});
  return changes;
}

}  // namespace

Task<Done> get_bucket_tags(S3Call& call) {
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  const std::vector<s3::Tag> tags = tags_of(call.bucket().info.labels);
  if (tags.empty()) co_return s3::refuse(s3::ErrorCode::kNoSuchTagSet, "The bucket has no tags");
  co_return co_await call.answer(tagging_document(tags));
}

Task<Done> put_bucket_tags(S3Call& call) {
  CO_TRY(body, co_await admit_document(call));
  CO_TRY(tags, s3::read_tags(body, kBucketTagsMax));
  co_return co_await change_settings(call, replaced_tags(labels_of(tags)), 204);
}

Task<Done> delete_bucket_tags(S3Call& call) {
  return change_settings(call, replaced_tags({}), 204);
}

Task<Done> get_object_tags(S3Call& call) {
  CO_TRY(object, co_await find_object(call));
  co_return co_await call.answer(tagging_document(tags_of(object.labels)));
}

Task<Done> put_object_tags(S3Call& call) {
  CO_TRY(body, co_await read_document(call));
  CO_TRY(tags, s3::read_tags(body, kObjectTagsMax));
  call.labels = labels_of(tags);
  co_return co_await change_object(call, [&call] { return replaced_tags(call.labels); }, 200);
}

Task<Done> delete_object_tags(S3Call& call) {
  return change_object(call, [] { return replaced_tags({}); }, 204);
}

}  // namespace dogfs::nodes::s3api
