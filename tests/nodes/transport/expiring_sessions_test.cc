// Tests new sessions in a metadata group that is ending the sessions of many other clients.
#include <set>

#include "core/env/nursery.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"
#include "sim/mutants/mutation.h"
#include "sim/run/runner/drills/drill_fixture.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

struct FirstRequests {
  int unanswered = 0;
  int in_replaced_session = 0;  // a mount would lose the locks of the old session
};

// The first request of a new session asks the second metadata group for an absent upload.
Task<> begin_session(OperatorClients clients, FirstRequests* counts) {
  const nodes::Session fresh(clients.env, clients.client.put_parts().session.calls(), 10s, {});
  std::set<ClientId> ids;
  nodes::Session session(fresh, [&ids](ClientId id, RequestId) { ids.insert(id); });
  const InodeId absent(0xF000'0010'0000'0001);
  const auto renewed = co_await session.execute(metadata::RenewLease{.file = {absent, absent}});
  REQUIRE_FALSE(renewed);
  if (!renewed.error().message.contains("upload")) ++counts->unanswered;
  if (ids.size() != 1) ++counts->in_replaced_session;
}

Task<Result<void>> begin_sessions_while_many_expire(OperatorClients clients,
                                                    FirstRequests* counts) {
  nodes::GroupsChange change;
  change.action = nodes::GroupsChange::Action::kSplit;
  change.into = 2;
  CO_TRY_VOID(co_await nodes::split_groups(clients.env, clients.admin, change, [](const auto&) {}));
  CO_TRY_VOID(
      co_await nodes::wait_for_groups(clients.env, clients.admin, 60s, nodes::groups_are_settled));
  co_await nursery(clients.env, [&](Nursery& crowd) {
    for (int i = 0; i < 200; ++i) crowd.spawn(begin_session(clients, counts));
    return crowd.join();
  });
  for (const Instant end = clients.env.now() + 6s; clients.env.now() < end;) {
    co_await begin_session(clients, counts);
    co_await clients.env.sleep(20ms);
  }
  co_return Result<void>();
}

FirstRequests first_requests_while_many_sessions_expire() {
  const RunOptions options;
  DrillFixture stage(1, {.chunk = 1, .policy = "rep-1", .session_silence = 3s}, options);
  REQUIRE(stage.start(5s));
  FirstRequests counts;
  CHECK(stage.require_success(Oracle::kLiveness, "begins sessions", [&](OperatorClients clients) {
    return begin_sessions_while_many_expire(clients, &counts);
  }));
  return counts;
}

TEST_CASE("a new session is served while a group ends the sessions of many other clients") {
  const FirstRequests counts = first_requests_while_many_sessions_expire();
  CHECK_EQ(counts.unanswered, 0);
  CHECK_EQ(counts.in_replaced_session, 0);
}

#ifdef DOGFS_MUTANTS
TEST_CASE("a burst of expiring sessions finds its mutants") {
  mutation::plant("M9209");
  CHECK_GT(first_requests_while_many_sessions_expire().in_replaced_session, 0);
  mutation::plant("M9210");
  CHECK_GT(first_requests_while_many_sessions_expire().unanswered, 0);
  mutation::plant("");
}
#endif

}  // namespace
}  // namespace dogfs::sim
