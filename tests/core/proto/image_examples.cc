// Examples of the messages of backups and restores.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {
namespace {

metadata::EntryImage image_with_all_fields() {
  return {true,
          {.owner = "ann"},
          {1},
          WallTime{2},
          WallTime{3},
          {*placement::Policy::parse("rs-2-1"), 4, 5, metadata::ContentMode::kDedup, "key"},
          {6, 7},
          metadata::FileType::kFifo,
          8,
          "target",
          9,
          WallTime{10},
          {{{0, "seed"}, 11, 12}},
          {{13, 14}}};
}

}  // namespace

Examples<metadata::Operation> image_operation_examples() {
  const metadata::RestoreEntry entry{"/path",
                                     1,
                                     metadata::RestoreStep::kLink,
                                     metadata::RestoreMode::kMirror,
                                     image_with_all_fields(),
                                     "fingerprint",
                                     {InodeId(2), InodeId(3)},
                                     "/linked"};
  return {{"restore_entry", entry},
          {"publish.restored", metadata::Publish{.restored = {entry}}},
          {"put_inline.restored", metadata::PutInline{.restored = {entry}}},
          {"put_packed.restored", metadata::PutPacked{.restored = {entry}}}};
}

Examples<metadata::Answer> image_answer_examples() {
  const metadata::ImageFound found{
      "name", 1,    true,         image_with_all_fields(), {InodeId(2), InodeId(3)}, 4, 5,
      true,   true, "fingerprint"};
  return {{"image", found}, {"listing.images", metadata::Listing{{{"name", {}, {found}}}}}};
}

}  // namespace dogfs::proto
