#include "nodes/server/trust_file.h"

#include <string>
#include <vector>

#include "sim/world/disk_image.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

// Before each save but the first, other files take all free space.
Task<> save_on_a_full_disk(Env& env, sim::DiskImage& disk, int& saves) {
  TrustFile file([&env] { return std::vector<TrustFile::Directory>{{&env, ""}}; });
  trust::ServerCredentials own{.chain = {std::string(2000, 'c')}};
  for (; saves < 10; ++saves) {
    own.token_servers.emplace_back(100, 's');
    if (!co_await file.write(own) || file.lacks_copies()) co_return;
    disk.add_foreign_bytes(disk.space().free_bytes);
  }
  const auto read = co_await file.read();
  CHECK((read && *read == own));
}

TEST_CASE("a server with a full disk still saves its keys, also as they grow") {
  sim::World world(1);
  sim::Host& host = world.add_host("server", {});
  int saves = 0;
  host.set_main([&](Env& env) { return save_on_a_full_disk(env, host.disk_image(), saves); });
  host.boot();
  world.run();
  CHECK_EQ(saves, 10);
}

}  // namespace
}  // namespace dogfs::nodes::testing
