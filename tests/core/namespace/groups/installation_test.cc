#include <optional>

#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/groups/shared_marks.h"
#include "core/namespace/store/tables.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

TEST_CASE("groups: a resized file is not counted when its name in another group comes or goes") {
  Tables tables;
  tables.put(GroupRow{.slots = {.first = kSlots / 2}, .unconfirmed = {}, .expired_at = {}});
  const FileHandle file{kRootDirectory, compose_id<InodeId>(Slot(kSlots / 2), Incarnation(1), 2)};
  FileRow row;
  row.state = FileState::kPublished;
  row.content = "bytes";
  tables.put(file, row);
  const RowWrite resized{key::file(file), encode(row, false), kRootDirectory};
  const SharedFile mark{.directory = kRootDirectory, .named_in = Slot(0)};

  SUBCASE("the name comes") { tables.store().install({resized, {key::shared(file), pack(mark)}}); }
  SUBCASE("the name goes") {
    put_mark(tables, file, mark);
    tables.store().install({resized, {key::shared(file), std::nullopt}});
  }
  CHECK(tables.local().space().removed_bytes == 0);
}

}  // namespace
}  // namespace dogfs::metadata
