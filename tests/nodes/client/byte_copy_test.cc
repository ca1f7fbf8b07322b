// Copies and renames between directories of different storage policies.
#include <string>

#include "nodes/client/memory_stream.h"
#include "nodes/client/stored_policy.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

Task<Result<void>> copy_and_move_weak_file(Client& client, size_t bytes) {
  CO_TRY_VOID(co_await client.make_directory("/weak", false, *placement::Policy::parse("rep-1")));
  MemorySource source(pattern(bytes, 1));
  CO_TRY_VOID(co_await client.put("/weak/f", source, {.attributes = {.mode = 0644}}));
  MemorySource old(pattern(1, 2));
  CO_TRY_VOID(co_await client.put("/copy", old, {.attributes = {.mode = 0600}}));
  CO_TRY_VOID(co_await client.copy("/weak/f", "/copy", true));
  CO_TRY_VOID(co_await client.rename("/weak/f", "/moved"));

  CO_TRY(copy, co_await find_stored_policy(client, "/copy"));
  CHECK_EQ(copy.weakest.value().text(), "rs-2-1");
  CO_TRY(moved, co_await find_stored_policy(client, "/moved"));
  CHECK(moved.is_weak());
  CO_TRY(attributes, co_await client.attributes("/copy"));
  CHECK_EQ(attributes.inode.mode.value_or(0), 0600);
  MemorySink copied;
  MemorySink original;
  CO_TRY_VOID(co_await client.get("/copy", copied, {}));
  CO_TRY_VOID(co_await client.get("/moved", original, {}));
  CHECK((copied.bytes == original.bytes));
  co_return Result<void>();
}

Task<> check_weak_file(Client& client, size_t bytes) {
  const auto done = co_await copy_and_move_weak_file(client, bytes);
  CHECK_EQ(done ? "" : done.error().message, "");
}

TEST_CASE("a copy gets the stronger storage policy of its directory, and a moved file is weak") {
  for (const size_t bytes : {20'000, 1'200'000}) {
    LocalCluster cluster({.chunks = 3, .policy = "rs-2-1"});
    REQUIRE(cluster.run([&](Env&, Client& client) { return check_weak_file(client, bytes); }));
  }
}

}  // namespace
}  // namespace dogfs::nodes::testing
