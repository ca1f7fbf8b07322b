#include "sim/check/storage/replacement.h"

#include "sim/run/cluster/image_disk.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

CommittedCommand registers(uint64_t position, StoreId store, bool done = true) {
  metadata::Response response = metadata::NodeRegistered{.node = NodeId(1024), .version = {}};
  if (!done) response = fail(Code::kPrecondition, "no");
  return {
      LogIndex(position),
      {.client = {},
       .request = {},
       .acknowledged_below = {},
       .wall = {},
       .operation =
           metadata::RegisterNode{
               .node = {}, .name = "chunk-1", .store = store, .address = "chunk-1:1", .zone = ""}},
      response};
}

TEST_CASE("a server is replaced only when its disk was lost") {
  DiskImage image(1 << 20);
  const ImageDisk disk("chunk-1", image);
  ReplacementWatch watch;
  Violations violations;
  const auto follow = [&](uint64_t position, uint64_t store, bool done = true) {
    watch.follow(registers(position, StoreId(store), done), {&disk}, violations);
  };
  follow(1, 100);
  follow(2, 100);         // the same server after a restart
  follow(3, 200, false);  // a refused registration replaces no server
  CHECK_EQ(watch.replaced(), 0u);
  CHECK(violations.empty());
  follow(4, 200);
  CHECK_EQ(violations.count(Oracle::kIdentity), 1u);
  image.wipe();
  follow(5, 300);
  CHECK_EQ(watch.replaced(), 2u);
  CHECK_EQ(violations.count(Oracle::kIdentity), 1u);
}

}  // namespace
}  // namespace dogfs::sim
