// The bounds of a mount's cache of names, which randomised runs do not reach.
#include "nodes/mount/caches/dentry_cache.h"

#include <string>

#include "sim/run/runner/drills/drill_fixture.h"

#include "tests/doctest.h"

namespace dogfs::mount {
namespace {

Task<> overfill_name_cache(Env& env) {
  co_await env.sleep(1s);
  InodeTable inodes(env, {.keep_for = 60s});
  DentryCache names(inodes, 160 * limits::kKiB);
  const InodePointer directory = inodes.get({InodeId(), InodeId(2)});
  for (int i = 0; i < 100; ++i) names.keep_name(directory, std::to_string(i), {inodes.now()});
  for (int i = 0; i < 100; ++i)
    CHECK_EQ(names.find_name(*directory, std::to_string(i)).has_value(), i >= 90);

  DentryCache::Answer listed{inodes.now()};
  listed.page.entries.emplace_back().name = "99";
  names.keep_page(directory, "", listed);
  CHECK(names.find_page(*directory, "").has_value());
  CHECK_FALSE(names.find_name(*directory, "99").has_value());
  names.keep_name(directory, "99", {inodes.now()});
  CHECK_FALSE(names.find_page(*directory, "").has_value());

  listed.page.entries.resize(11);
  names.keep_page(directory, "", listed);
  CHECK_FALSE(names.find_page(*directory, "").has_value());
}

TEST_CASE("a cache of names keeps the newest answers that fit, and none that are contradicted") {
  const sim::RunOptions options;
  sim::DrillFixture fixture(1, {}, options);
  fixture.cluster().start();
  REQUIRE(fixture.perform(
      "names", [](sim::OperatorClients clients) { return overfill_name_cache(clients.env); }));
}

}  // namespace
}  // namespace dogfs::mount
