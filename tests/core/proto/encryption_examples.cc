// The examples of golden_examples.h for encryption at rest.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

using namespace metadata;

namespace {

KeyReference key_reference(DistinctValues& next) { return {next, next.text("seed")}; }

ChangeKeyRing ring_change(DistinctValues& next) {
  return {{{next, next.text("key"), next, next, next, next.text("wrapped")}}, next};
}

}  // namespace

Examples<Operation> encryption_operation_examples() {
  DistinctValues next;
  return {{"change_key_ring", ring_change(next)},
          {"start_upload.encrypted", StartUpload{.encrypted = true}},
          {"publish.key", Publish{.key = key_reference(next)}},
          {"put_inline.key", PutInline{.key = key_reference(next)}},
          {"put_packed.key", PutPacked{.key = key_reference(next)}},
          {"set_layout.key",
           SetLayout{.layout = {.encryption_key = next.text("key")}, .inherit_encryption = true}},
          {"change_bucket.key", ChangeBucket{.encryption_key = ""}}};
}

Examples<Query> encryption_query_examples() {
  DistinctValues next;
  return {{"key_ring", KeyRingQuery{next.text("key"), true}},
          {"key_grant", KeyGrantQuery{next.text("key")}},
          {"locate.plain", LocateQuery{.reading = Reading::kPlain}}};
}

Examples<Answer> encryption_answer_examples() {
  DistinctValues next;
  const LocatedSegment segment{{key_reference(next), next, next}, next, next, next.text("key")};
  const FileEncryption encryption{key_reference(next), next.text("key")};
  const uint64_t master = next;
  const uint64_t length = next;
  return {
      {"key_ring",
       KeyRingFound{ring_change(next).keys, {master}, next.text("trouble"), ring_change(next)}},
      {"key_grant", KeyGrant{next, next.text("id"), next.text("secret")}},
      {"location.segments", FileLocation{.plain_length = length, .segments = {segment}}},
      {"attributes.key", Attributes{.encryption_key = next.text("key"), .encryption = encryption}}};
}

}  // namespace dogfs::proto
