// The examples of golden_examples.h for buckets and objects.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

using namespace metadata;

namespace {

BucketName bucket(DistinctValues& next) { return {.name = next.text("bucket"), .stamp = next}; }

ObjectName name(DistinctValues& next) {
  return {.bucket = bucket(next),
          .key = next.text("key"),
          .version = next.text("version"),
          .judged = FileVersion(next)};
}

ObjectConditions conditions(DistinctValues& next) {
  return {.match = {next.text("etag"), "*"},
          .none_match = {next.text("etag")},
          .length = uint64_t(next),
          .modified = WallTime(next),
          .noncurrent_since = WallTime(next),
          .newer_versions_min = next,
          .only_version = true};
}

ObjectWrite write(DistinctValues& next) {
  return {.name = name(next),
          .conditions = conditions(next),
          .upload = next.text("upload"),
          .part = next};
}

std::vector<Label> example_labels(DistinctValues& next) {
  return {{LabelKind::kHeader, next.text("header"), next.text("value")},
          {LabelKind::kTag, next.text("tag"), ""}};
}

std::vector<LabelChange> example_changes(DistinctValues& next) {
  return {{LabelKind::kXattr, next.text("xattr"), next.text("value")},
          {LabelKind::kTag, next.text("tag"), {}}};
}

KeyRange range(DistinctValues& next) {
  return {.prefix = next.text("prefix"),
          .delimiter = "/",
          .after = next.text("key"),
          .after_id = next.text("id"),
          .limit = next};
}

ObjectVersion object(DistinctValues& next) {
  return {.key = next.text("key"),
          .version = next.text("version"),
          .latest = true,
          .delete_marker = true,
          .file = next,
          .changes = next,
          .length = next,
          .modified = next,
          .noncurrent_since = WallTime(next),
          .etag = next.text("etag"),
          .appending = true,
          .labels = example_labels(next),
          .path = next.text("/path")};
}

BegunUpload upload(DistinctValues& next) {
  return {.key = next.text("key"),
          .id = next.text("id"),
          .begun = next,
          .labels = example_labels(next)};
}

}  // namespace

Examples<Operation> object_operation_examples() {
  DistinctValues next;
  Examples<Operation> out;
  out.emplace_back("create_bucket", CreateBucket{next.text("bucket"), example_labels(next)});
  out.emplace_back("change_bucket", ChangeBucket{bucket(next), example_changes(next), true});
  out.emplace_back("delete_bucket", DeleteBucket{bucket(next)});
  out.emplace_back("change_object", ChangeObject{name(next), example_changes(next), true});
  out.emplace_back("delete_object", DeleteObject{name(next), conditions(next), true,
                                                 next.text("marker"), WallTime(next)});
  out.emplace_back("copy_object", CopyObject{name(next), write(next), example_labels(next), true});
  out.emplace_back("begin_multipart", BeginMultipart{name(next), example_labels(next), next});
  out.emplace_back(
      "complete_multipart",
      CompleteMultipart{write(next), {{next, next}, {next, next}}, example_labels(next), next});
  out.emplace_back("abort_multipart", AbortMultipart{name(next), next.text("upload")});
  out.emplace_back("hold_file", HoldFile{.file = next});
  out.emplace_back("move_versions", MoveVersions{.limit = next});
  out.emplace_back("start_upload.object", StartUpload{.path = {}, .object = write(next)});
  out.emplace_back("publish.object", Publish{.file = next, .object = write(next)});
  out.emplace_back("put_inline.object", PutInline{.path = {}, .object = write(next)});
  out.emplace_back("put_packed.object", PutPacked{.path = {}, .object = write(next)});
  out.emplace_back("open_append.continues",
                   OpenAppend{.path = next.text("/path"), .continues = true});
  return out;
}

Examples<Reply> object_reply_examples() {
  DistinctValues next;
  return {{"object_changed",
           ObjectChanged{ObjectOutcome::kDeleteMarker, next.text("version"), true, next}}};
}

Examples<Query> object_query_examples() {
  DistinctValues next;
  return {{"bucket", BucketQuery{next.text("bucket")}},
          {"object", ObjectQuery{name(next), true}},
          {"objects", ObjectsQuery{bucket(next), range(next), true, true}},
          {"uploads", UploadsQuery{bucket(next), range(next)}},
          {"parts", PartsQuery{name(next), next.text("upload"), next, next}},
          {"object.locate", ObjectQuery{name(next), false, WantedBytes{next, next, true}}}};
}

Examples<Answer> object_answer_examples() {
  DistinctValues next;
  const auto stale = ObjectOutcome::kStale;
  const UploadedPart part{next, next, next, next, next, next.text("etag"), example_labels(next)};
  return {{"bucket", BucketFound{stale, next, next, example_labels(next), next}},
          {"object", ObjectFound{stale, object(next)}},
          {"keys", KeyListing{.outcome = stale,
                              .objects = {object(next), {}},
                              .uploads = {upload(next)},
                              .prefixes = {next.text("prefix"), ""},
                              .more = true,
                              .last = next.text("key"),
                              .last_id = next.text("id")}},
          {"parts", PartListing{stale, upload(next), {part, {}}, true}},
          {"object.location",
           ObjectFound{.location = FileLocation{.length = next, .content = next.text("head")}}}};
}

}  // namespace dogfs::proto
