// Tests bursts in which many requests in all metadata groups need the same transaction at once.
#include <chrono>
#include <cstdint>

#include "nodes/client/admin/group_steps.h"
#include "sim/run/runner/costs/cost_meter.h"
#include "sim/run/runner/costs/everyday_work.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/objects/object_calls.h"

#include "tests/doctest.h"

namespace dogfs::sim::bursts {
namespace {

using Finished = Task<Result<void>>;

constexpr uint32_t kGroups = 16;
constexpr uint32_t kRequests = 400;
constexpr Duration kServedWithin = 2s;
constexpr uint64_t kEntriesMax = 7000;  // in the logs of all groups

struct Burst {
  Finished (*prepare)(CostContext);
  EverydayOperation::Run request;
  uint32_t requests = kRequests;
};

metadata::ObjectName name_of(uint32_t number) { return {{"flat"}, fmt::format("key-{}", number)}; }

Finished put_key(CostContext bench, uint32_t number) {
  CO_TRY_VOID(co_await put_object(bench.client, {.name = name_of(number)}));
  co_return Result<void>();
}

Finished delete_key(CostContext bench, uint32_t number) {
  CO_TRY_VOID(
      co_await change_object(bench.client, metadata::DeleteObject{.name = name_of(number)}));
  co_return Result<void>();
}

Finished create_bucket(CostContext bench, uint32_t number) {
  const metadata::CreateBucket bucket{fmt::format("new-{}", number), {}};
  CO_TRY_VOID(co_await change_object(bench.client, bucket));
  co_return Result<void>();
}

Finished make_below_new_top(CostContext bench, uint32_t number) {
  CO_TRY_VOID(co_await bench.client.make_directory(fmt::format("/top/{}", number), true, {}));
  co_return Result<void>();
}

Finished fill_and_turn_trash_on(CostContext bench) {
  CO_TRY_VOID(co_await repeat(bench, put_key, {.times = kRequests, .at_once = 50}));
  CO_TRY_VOID(co_await bench.client.set_trash(86'400));
  co_return Result<void>();
}

Finished set_tight_quota(CostContext bench) {
  CO_TRY_VOID(co_await bench.client.set_quota("/flat", {1 << 20, kRequests}));
  co_return Result<void>();
}

Finished split_and_send(OperatorClients clients, Burst burst, const CostMeter& meter) {
  nodes::GroupsChange change;
  change.action = nodes::GroupsChange::Action::kSplit;
  change.into = kGroups;
  CO_TRY_VOID(co_await nodes::split_groups(clients.env, clients.admin, change, [](const auto&) {}));
  CO_TRY_VOID(
      co_await nodes::wait_for_groups(clients.env, clients.admin, 300s, nodes::groups_are_settled));
  co_await clients.env.sleep(15s);  // until the leaders are spread
  CO_TRY_VOID(co_await change_object(clients.client, metadata::CreateBucket{"flat", {}}));
  const CostContext bench{clients.env, clients.client, 1};
  if (burst.prepare != nullptr) CO_TRY_VOID(co_await burst.prepare(bench));

  const Instant begun = clients.env.now();
  const uint64_t entries_before = meter.counts().entries;
  auto sent =
      co_await repeat(bench, burst.request, {.times = burst.requests, .at_once = burst.requests});
  CHECK_LE((clients.env.now() - begun) / 1ms, kServedWithin / 1ms);
  CHECK_LE(meter.counts().entries - entries_before, kEntriesMax);
  co_return sent;
}

void expect_served(const Burst& burst) {
  const RunOptions options;
  CostMeter meter;
  DrillFixture fixture(1, {.chunk = 3, .policy = "rep-3"}, options);
  meter.attach(fixture.cluster(), fixture.watch());
  fixture.cluster().start();
  fixture.world().run_for(5s);
  fixture.require_success(Oracle::kLiveness, "sends a burst", [&](OperatorClients clients) {
    return split_and_send(clients, burst, meter);
  });
  for (const Violation& violation : fixture.violations().kept()) FAIL_CHECK(describe(violation));
}

TEST_CASE("a burst of deletions makes the trash") {
  expect_served({.prepare = fill_and_turn_trash_on, .request = delete_key});
}

TEST_CASE("a burst of puts uses up a quota") {
  expect_served({.prepare = set_tight_quota, .request = put_key});
}

TEST_CASE("a burst of new directories makes their parent in the root") {
  expect_served({.prepare = nullptr, .request = make_below_new_top});
}

TEST_CASE("a burst of new buckets is served") {
  expect_served({.prepare = nullptr, .request = create_bucket, .requests = 64});
}

}  // namespace
}  // namespace dogfs::sim::bursts
