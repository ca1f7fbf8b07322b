#include "tools/staging/group_watch.h"

#include <utility>

#include "core/env/nursery.h"
#include "core/proto/group_status.h"
#include "sim/run/workloads/groups/partition_operator.h"

namespace dogfs::tool {
namespace {

constexpr Duration kLookEvery = 50ms;

}  // namespace

GroupWatch::GroupWatch(Env& env, std::vector<Address> metadata, ClusterId cluster, bool partitioned)
    : env_(env),
      admin_(env, metadata, cluster),
      calls_(env, admin_.connections(), {.servers = std::move(metadata)}),
      partitioned_(partitioned),
      elected_(env) {}

Task<> GroupWatch::run() {
  co_await nursery(env_, [this](Nursery& children) {
    children.spawn(admin_.run());
    if (partitioned_) children.spawn(poll_groups());
    return look();
  });
}

Task<> GroupWatch::look() {
  for (;; co_await env_.sleep(kLookEvery)) {
    const auto view = co_await admin_.view();
    if (view && seen_) seen_(*view);
    if (!view || view->term <= term_) continue;
    term_ = view->term;
    leader_ = fmt::format("meta-{}", view->leader);
    elected_.notify();
  }
}

Task<> GroupWatch::poll_groups() {
  for (;; co_await env_.sleep(4 * kLookEvery)) {
    const auto shown = co_await sim::ask_about_groups(calls_, proto::ChangeGroupsRequest());
    if (!shown) continue;
    groups_.clear();
    for (const proto::GroupStatus& group : shown->groups) {
      sim::GroupServers& servers = groups_.emplace_back();
      if (group.leader) servers.leader = fmt::format("meta-{}", group.leader);
      for (const auto& voter : group.voters)
        servers.voters.push_back(fmt::format("meta-{}", voter.node));
    }
  }
}

Task<bool> GroupWatch::next_election(Duration limit) {
  const Instant end = env_.now() + limit;
  for (const Term before = term_; term_ == before;)
    if (!co_await elected_.wait_until(end)) co_return false;
  co_return true;
}

}  // namespace dogfs::tool
