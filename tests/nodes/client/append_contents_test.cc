// A file that was just appended to is copied, truncated and concatenated like any other: the client
// seals its open block by itself.

#include "core/env/nursery.h"
#include "nodes/client/appender.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

Task<> append(Client& client, std::string path, std::string record) {
  const auto appender = co_await client.open_append(std::move(path), {});
  REQUIRE_MESSAGE(appender.has_value(), appender.error().message);
  const auto offset = co_await (*appender)->append(Buffer::take(std::move(record)));
  REQUIRE_MESSAGE(offset.has_value(), offset.error().message);
}

Task<> check_content(Client& client, std::string path, std::string content) {
  MemorySink sink;
  const auto got = co_await client.get(path, sink, {});
  CHECK_MESSAGE(got.has_value(), path, ": ", got.error().message);
  CHECK_EQ(sink.bytes, content);
}

TEST_CASE("what was just appended to is copied, cut and joined within a second") {
  LocalCluster cluster({});
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    co_await append(client, "/a", "one two");
    co_await append(client, "/b", " three");
    co_await append(client, "/c", " four");
    const Instant begun = env.now();
    const auto copied = co_await client.copy("/a", "/copy", false);
    CHECK_MESSAGE(copied.has_value(), copied.error().message);
    const auto joined = co_await client.concatenate("/a", {"/b", "/c"});
    CHECK_MESSAGE(joined.has_value(), joined.error().message);
    co_await append(client, "/a", " five");
    const auto cut = co_await client.truncate("/a", 13);
    CHECK_MESSAGE(cut.has_value(), cut.error().message);
    CHECK_LT(env.now() - begun, 1s);
    co_await check_content(client, "/copy", "one two");
    co_await check_content(client, "/a", "one two three");
  }));
}

TEST_CASE("a file that was opened for appends and got none is copied at once") {
  LocalCluster cluster({});
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    const auto appender = co_await client.open_append("/a", {});
    REQUIRE(appender.has_value());
    const auto copied = co_await client.copy("/a", "/copy", false);
    CHECK_MESSAGE(copied.has_value(), copied.error().message);
    co_await check_content(client, "/copy", "");
    const auto offset = co_await (*appender)->append(Buffer::copy("late"));
    CHECK_MESSAGE(offset.has_value(), offset.error().message);
    co_await check_content(client, "/a", "late");
  }));
}

TEST_CASE("a copy of a file that others go on appending to has its first records, whole") {
  LocalCluster cluster({});
  std::string all;
  REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
    const auto appender = co_await client.open_append("/log", {});
    REQUIRE(appender.has_value());
    const auto write = [&]() -> Task<> {
      for (int i = 0; i < 200; ++i) {
        const std::string record = fmt::format("<{}>", i);
        const auto offset = co_await (*appender)->append(Buffer::copy(record));
        REQUIRE_MESSAGE(offset.has_value(), offset.error().message);
        CHECK_EQ(*offset, all.size());
        all += record;
        co_await env.sleep(5ms);
      }
    };
    co_await nursery(env, [&](Nursery& children) -> Task<> {
      children.spawn(write());
      co_await env.sleep(100ms);
      const size_t before = all.size();
      const auto copied = co_await client.copy("/log", "/copy", false);
      CHECK_MESSAGE(copied.has_value(), copied.error().message);
      MemorySink sink;
      REQUIRE((co_await client.get("/copy", sink, {})).has_value());
      co_await children.join();
      CHECK_GE(sink.bytes.size(), before);
      CHECK(sink.bytes.ends_with('>'));
      CHECK(all.starts_with(sink.bytes));
    });
    co_await check_content(client, "/log", all);
  }));
}

TEST_CASE("a copy that cannot be says why as ever") {
  LocalCluster cluster({});
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    const auto missing = co_await client.copy("/none", "/copy", false);
    CHECK_EQ(code_name(missing.error().code), "not_found");
    co_await append(client, "/a", "one");
    const auto longer = co_await client.truncate("/a", 100);
    CHECK_EQ(code_name(longer.error().code), "invalid");
  }));
}

}  // namespace
}  // namespace dogfs::nodes::testing
