// Tests the leases that keep files readable during reads. For uploads, see pending_put_test.cc.
#include "core/env/deadline.h"
#include "nodes/client/open_file.h"
#include "nodes/client/put/put_parts.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

class HourLongSink final : public ByteSink {
 public:
  explicit HourLongSink(Env& env) : env_(env) {}
  Task<Result<void>> write(Buffer) override {
    co_await env_.sleep(1h);
    co_return Result<void>();
  }

 private:
  Env& env_;
};

}  // namespace

TEST_CASE("an open file replaces a pin that the cluster has ended, and releases the new pin") {
  LocalCluster cluster({});
  const auto leases = [&] { return cluster.metadata.machine.uploads({}, 10); };
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    MemorySource source(pattern(1000, 1));
    REQUIRE((co_await client.put("/f", source, {})).has_value());
    auto file = co_await client.open("/f", {.hold = true});
    REQUIRE_EQ(leases().size(), 1u);
    const metadata::OpenUpload first = leases().front();
    CHECK((first.kind == metadata::LeaseKind::kPin));
    co_await client.put_parts().session.execute(metadata::AbandonUpload{first.file, first.epoch});
    CHECK(leases().empty());
    co_await env.sleep(3 * ClientOptions().renew_every);
    CHECK_EQ(leases().size(), 1u);
    file->reset();
    co_await env.sleep(1s);
    CHECK(leases().empty());
  }));
}

TEST_CASE("a get that is cancelled releases its pin") {
  LocalCluster cluster({});
  const auto leases = [&] { return cluster.metadata.machine.uploads({}, 10); };
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    MemorySource source(pattern(3 * limits::kMiB, 1));
    REQUIRE((co_await client.put("/f", source, {})).has_value());
    HourLongSink sink(env);
    CHECK_FALSE((co_await within(env, 5s, client.get("/f", sink, {.hold = true}))).has_value());
    CHECK_EQ(leases().size(), 1u);
    co_await env.sleep(1s);
    CHECK(leases().empty());
  }));
}

}  // namespace dogfs::nodes::testing
