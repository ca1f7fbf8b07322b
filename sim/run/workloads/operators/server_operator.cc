#include "sim/run/workloads/operators/server_operator.h"

#include "core/env/env.h"
#include "nodes/client/group_admin.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/pause.h"

namespace dogfs::sim {
namespace {

constexpr Duration kAskAgain = 500ms;
// A server may not have joined yet, or its shards may have no other place.
constexpr ExpectedCodes kDrainRefusals{Code::kPrecondition, Code::kNotFound};
// The server marks the drain on the disk itself, and passes on the error of a failing disk.
constexpr ExpectedCodes kDiskRefusals{Code::kPrecondition, Code::kNotFound, Code::kIo};

using Action = nodes::GroupAdmin::ServersAction;

}  // namespace

Task<> ServerOperator::work(Duration pause, const bool* done, Duration heals_within) {
  const auto most = static_cast<uint64_t>(2 * pause.count());
  while (!*done) {
    const Duration drawn(static_cast<int64_t>(env_.random().below(most + 1)));
    co_await pause_unless(env_, drawn, [done] { return *done; }, heals_within);
    if (*done) co_return;
    if (env_.random().chance(1, 4))
      co_await ask();
    else if (env_.random().chance(1, 6))
      co_await drain_a_disk();
    else if (emptied_.empty())
      co_await begin_drain();
    else
      co_await supervise_drain();
  }
}

Task<> ServerOperator::begin_drain() {
  const std::string server = servers_[env_.random().below(servers_.size())];
  const auto begun = co_await judged_by(
      errors_, "a drain", admin_.change_servers({server}, Action::kEmpty), kDrainRefusals);
  ++(begun ? counts_.drains : counts_.refused);
  // A drain request of unknown outcome is treated as if it had succeeded.
  if (begun || begun.error().is(Code::kUnknown)) emptied_ = server;
  unanswered_ = !begun;
  if (!emptied_.empty()) stepped_();
}

// Cancels the drain when it has finished, and sometimes halfway.
Task<> ServerOperator::supervise_drain() {
  const auto view = co_await judged_by(
      errors_, "a drain", admin_.change_servers({emptied_}, Action::kTell), kDrainRefusals);
  const bool empty = view && view->shards() == 0;
  if (!empty && !env_.random().chance(1, 3)) co_return;
  if (!co_await judged_by(errors_, "a drain", admin_.change_servers({emptied_}, Action::kServe),
                          kDrainRefusals))
    co_return;
  ++(empty ? counts_.emptied : counts_.cancelled);
  stepped_();
  emptied_.clear();
}

// Drains one disk for 3 s. A server's only disk is refused, so a lost cancellation is harmless.
Task<> ServerOperator::drain_a_disk() {
  using DiskAction = nodes::GroupAdmin::DiskAction;
  const auto view = co_await judged_by(
      errors_, "a drain",
      admin_.change_servers({servers_[env_.random().below(servers_.size())]}, Action::kTell),
      kDrainRefusals);
  if (!view) co_return;
  const std::string disk = fmt::format("disk-{}", env_.random().between(1, 2));
  if (!co_await judged_by(errors_, "a disk's drain",
                          admin_.change_disk(view->servers.at(0), disk, DiskAction::kEmpty),
                          kDiskRefusals, kEveryServer))
    co_return;
  ++counts_.disk_drains;
  stepped_();
  co_await env_.sleep(3s);
  (void)co_await judged_by(errors_, "a disk's drain",
                           admin_.change_disk(view->servers.at(0), disk, DiskAction::kServe),
                           kDiskRefusals, kEveryServer);
}

Task<> ServerOperator::ask() {
  ++counts_.questions;
  const std::string first = servers_[env_.random().below(servers_.size())];
  const std::string second = servers_[env_.random().below(servers_.size())];
  (void)co_await judged_by(errors_, "a drain",
                           admin_.change_servers({first, second}, Action::kTell), kDrainRefusals);
}

Task<> ServerOperator::cancel_all_drains() {
  while (!emptied_.empty()) {
    const auto serves = co_await judged_by(
        errors_, "a drain", admin_.change_servers({emptied_}, Action::kServe), kDrainRefusals);
    if (!serves) env_.log().info("{} does not serve again: {}", emptied_, serves.error());
    // "Not found" is fine after an unanswered drain request: that server may never have joined.
    if (serves || (unanswered_ && serves.error().is(Code::kNotFound))) emptied_.clear();
    co_await env_.sleep(kAskAgain);
  }
}

bool is_whole(const proto::RepairReport& report, uint64_t blocks_excused) {
  return report.surveyed && report.blocks <= blocks_excused && report.moving == 0 &&
         report.balancing == 0 && report.under_way == 0;
}

}  // namespace dogfs::sim
