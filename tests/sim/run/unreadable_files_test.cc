// The status of a partitioned cluster names its unreadable files.

#include <string>
#include <utility>

#include "nodes/client/admin/group_steps.h"
#include "nodes/client/memory_stream.h"
#include "sim/run/runner/drills/drill_fixture.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

constexpr int kRenamedFiles = 8;

// Stores and renames files, so that most names are in another metadata group than their blocks.
Task<Result<void>> store_and_rename(OperatorClients clients) {
  nodes::GroupsChange change;
  change.action = nodes::GroupsChange::Action::kSplit;
  change.into = 4;
  CO_TRY_VOID(co_await nodes::split_groups(clients.env, clients.admin, change, [](const auto&) {}));
  CO_TRY_VOID(co_await clients.client.make_directory("/top", false, std::nullopt));
  for (int i = 0; i < kRenamedFiles; ++i) {
    const std::string path = fmt::format("/top/first-{}", i);
    nodes::MemorySource source(std::string(5'000, 'x'));
    nodes::PutOptions options;
    options.pack = false;
    CO_TRY_VOID(co_await clients.client.put(path, source, std::move(options)));
    CO_TRY_VOID(co_await clients.client.rename(path, fmt::format("/top/renamed-{}", i)));
  }
  co_return Result<void>();
}

Task<> keep_outcome(Task<Result<void>> work, Result<void>& outcome) {
  outcome = co_await std::move(work);
}

Task<> ask_for_status(DrillFixture& fixture, OperatorClients clients) {
  co_await fixture.status().reports_full_redundancy(clients);
}

}  // namespace

TEST_CASE("the status names an unreadable file whose blocks are in another group than its name") {
  ClusterShape shape;
  shape.metadata = 1;
  shape.chunk = 1;
  shape.policy = "rep-1";
  shape.inline_bytes = 0;
  const RunOptions options;
  DrillFixture fixture(1, shape, options);
  fixture.cluster().start();
  fixture.world().run_for(5s);
  Result<void> stored;
  REQUIRE(fixture.perform("stores files", [&](OperatorClients clients) {
    return keep_outcome(store_and_rename(clients), stored);
  }));
  REQUIRE(stored.has_value());
  fixture.cluster().chunk().front()->power_off();
  fixture.world().run_for(25s);
  REQUIRE(fixture.perform(
      "asks", [&](OperatorClients clients) { return ask_for_status(fixture, clients); }));
  const std::string& said = fixture.status().last_said();
  INFO(said);
  for (int i = 0; i < kRenamedFiles; ++i) CHECK(said.contains(fmt::format("/top/renamed-{}", i)));
}

}  // namespace dogfs::sim
