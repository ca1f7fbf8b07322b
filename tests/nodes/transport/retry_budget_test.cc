#include "nodes/transport/overload/retry_budget.h"

#include <cstddef>

#include "core/env/nursery.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// 64 workers in a closed loop, and a server that takes 200 ms and admits `room` requests at once.
struct BulkCommand {
  explicit BulkCommand(size_t server_room) : room(server_room) {
    sim::World world(1);
    sim::Host& host = world.add_host("client", {});
    host.set_main([this](Env& env) { return run(env); });
    host.boot();
    world.run_for(20s);
    host.crash();
  }

  Task<> run(Env& env) {
    RetryBudget budget(env);
    co_await nursery(env, [&](Nursery& workers) {
      for (int i = 0; i < 64; ++i) workers.spawn(work(env, budget));
      return workers.join();
    });
  }
  Task<> work(Env& env, RetryBudget& budget) {
    for (;;) {
      RetryBudget::Request request(budget, env.now() + 10s);
      held_back += request.may_send_now() ? 0 : 1;
      bool goes_on = co_await request.wait();
      while (goes_on && !co_await send(env)) goes_on = co_await request.back_off();
      if (goes_on) request.answered();
      ++(goes_on ? done : failed);
    }
  }
  Task<bool> send(Env& env) {
    const bool taken = served < room;
    ++(taken ? served : refused);
    co_await env.sleep(200ms);
    served -= taken ? 1 : 0;
    co_return taken;
  }

  const size_t room;
  size_t served = 0, refused = 0, done = 0, failed = 0, held_back = 0;
};

}  // namespace

TEST_CASE("a client that is never refused holds no request back") {
  const BulkCommand command(64);
  CHECK_EQ(command.held_back, 0);
  CHECK_EQ(command.failed, 0);
}

TEST_CASE("a bulk command at an overloaded server waits, is seldom refused, and does not fail") {
  const BulkCommand command(16);
  CHECK_EQ(command.failed, 0);
  CHECK_GT(command.done, 800);  // half of the server's capacity of 1,600
  CHECK_LT(command.refused, command.done / 4);
}

}  // namespace dogfs::nodes
