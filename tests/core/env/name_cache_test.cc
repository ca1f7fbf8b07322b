#include "core/env/name_cache.h"

#include <string>
#include <vector>

#include "core/env/deadline.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs {
namespace {

// A cache in front of a scripted name server.
class CachedName {
 public:
  CachedName() {
    sim::Host& host = world.add_host("asker", {});
    host.set_main([this](Env& env) { return serve(env); });
    host.boot();
    world.run_for(1s);
  }
  // Resolves the name, and returns the first address or the error. A minute passes afterwards.
  std::string find(Duration limit = 30s) {
    limit_ = limit;
    world.run_for(1min);
    return found_;
  }
  void rest(Duration time) { world.run_for(time); }
  void move_to(const std::string& address) { answer = std::vector{address}; }

  NameCache::Answer answer = std::vector<std::string>{"10.0.0.1"};
  Duration delay = 5s;
  Duration took{};

 private:
  Task<> serve(Env& env) {
    NameCache cache([&](const std::string&, OperationRef op) -> NameCache::Collect {
      env.clock().complete_at(env.now() + delay, op);
      return [this] { return answer; };
    });
    for (;; co_await env.sleep(1s)) {
      if (limit_ == 0s) continue;
      const Instant begun = env.now();
      const auto found = co_await within(env, std::exchange(limit_, {}), cache.find(env, "store"));
      found_ = found ? found->front() : found.error().message;
      took = env.now() - begun;
    }
  }

  Duration limit_{};
  std::string found_;
  sim::World world{1};
};

TEST_CASE("an answer that comes after its caller gave up serves the next caller") {
  CachedName name;
  CHECK_EQ(name.find(1s), "not done within 1000 ms");
  CHECK_EQ(name.find(1s), "10.0.0.1");
}

TEST_CASE("a moved name is noticed at once by a quick name server, and next time by a slow one") {
  CachedName name;
  name.delay = 1ms;
  CHECK_EQ(name.find(), "10.0.0.1");
  name.move_to("10.0.0.2");
  CHECK_EQ(name.find(), "10.0.0.2");
  name.delay = 10s;
  name.move_to("10.0.0.3");
  CHECK_EQ(name.find(), "10.0.0.2");
  CHECK(name.took < 100ms);
  CHECK_EQ(name.find(), "10.0.0.3");
  CHECK(name.took < 10ms);
}

TEST_CASE("a distant name server is waited for when its last answer is old") {
  CachedName name;
  name.delay = 200ms;
  CHECK_EQ(name.find(), "10.0.0.1");
  name.move_to("10.0.0.2");
  name.rest(10min);
  CHECK_EQ(name.find(), "10.0.0.2");
}

TEST_CASE("a name outlasts a failing name server, but not its own removal") {
  CachedName name;
  name.delay = 1ms;
  CHECK_EQ(name.find(), "10.0.0.1");
  name.answer = fail(Code::kUnavailable, "try again");
  CHECK_EQ(name.find(), "10.0.0.1");
  name.answer = fail(Code::kNotFound, "no such name");
  CHECK_EQ(name.find(), "10.0.0.1");
  name.rest(10min);
  CHECK_EQ(name.find(), "the look-up of the name store failed: no such name");
  name.move_to("10.0.0.4");
  CHECK_EQ(name.find(), "10.0.0.4");
}

}  // namespace
}  // namespace dogfs
