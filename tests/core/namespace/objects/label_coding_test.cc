// Tests that the compact encoding of labels round-trips, even for near misses of common values.
#include "core/base/random.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/store/schema.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

FileRow row_with(Labels labels) {
  return {.state = FileState::kPublished,
          .attributes = {.labels = sorted_labels(std::move(labels))}};
}

TEST_CASE("drawn labels come back from their compact form") {
  const std::vector<std::string> names{"etag",
                                       "content-type",
                                       "x-amz-checksum-crc32",
                                       "x-amz-checksum-crc64nvme",
                                       "s3.version",
                                       "s3.marker",
                                       "s3.acl",
                                       "other"};
  const std::vector<std::string> pieces{"00112233", "aabbccdd",      "AABBCCDD", "AAAAAA==",
                                        "AAAAAB==", "AAAA",          "AAA=",     "text/plain",
                                        "-2",       " FULL_CONTROL="};
  Random random(3);
  for (int i = 0; i < 20'000; ++i) {
    Label label{.kind = static_cast<LabelKind>(random.between(1, 3)),
                .name = names[random.below(names.size())],
                .value = {}};
    for (uint64_t n = random.below(6); n > 0; --n)
      label.value += pieces[random.below(random.chance(1, 2) ? 2 : pieces.size())];
    const FileRow row = row_with({label});
    REQUIRE_MESSAGE((decode<FileRow>(encode(row, true)) == row), label.name << ": " << label.value);
  }
}

TEST_CASE("the labels of an ordinary SDK take a third of their plain size") {
  const Labels labels{{LabelKind::kHeader, "etag", std::string(kEmptyEtag)},
                      {LabelKind::kHeader, "content-type", "application/octet-stream"},
                      {LabelKind::kHeader, "x-amz-checksum-crc32", "AAAAAA=="}};
  const size_t bare = encode(row_with({})).size();
  CHECK_LE(3 * (encode(row_with(labels), true).size() - bare),
           encode(row_with(labels)).size() - bare);
}

}  // namespace
}  // namespace dogfs::metadata
