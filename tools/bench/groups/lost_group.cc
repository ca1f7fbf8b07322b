// The rate of a gateway's puts and gets in three groups, before and after the fourth has lost its
// quorum. Both measurements have as many live servers, and as many live members in the healthy
// groups:
//
//                       members       live before   live after
//   root group          1 2 3 4 5     2 3 4         1 2 3
//   two further groups  1 2   4       2   4         1 2
//   the lost group          3 4 5       3 4             3

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "nodes/client/admin/group_steps.h"
#include "tools/bench/gateway/s3_stores.h"
#include "tools/bench/groups/comparisons.h"
#include "tools/bench/groups/group_work.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cluster_commands/cluster_control.h"

namespace dogfs::tool {
namespace {

constexpr GroupedShape kLossShape{.servers = 5, .groups = 4};
constexpr double kLossSeconds = 12;  // longer than a request's timeout for an unavailable group
constexpr uint32_t kUnaffectedCallers = 12;
constexpr uint32_t kWaitingCallers = 8;
constexpr uint64_t kKeysOfCaller = 16;
constexpr Duration kCallersWarmUp = 1s;
constexpr Duration kPauseAfterRefusal = 50ms;
constexpr Duration kLeadersRest = 2s;
constexpr Duration kArrangeLimit = 120s;

Task<Result<void>> move_group(Env& env, nodes::GroupAdmin& admin, GroupId group,
                              std::vector<std::string> servers) {
  nodes::GroupsChange change;
  change.action = nodes::GroupsChange::Action::kMove;
  change.group = group;
  change.servers = servers;
  CO_TRY_VOID(co_await nodes::change_groups_patiently(env, admin, change));
  const nodes::GroupsCondition arrived = [&](const nodes::GroupsView& view) {
    const auto found = std::ranges::find(view.groups, group, &nodes::GroupSummary::id);
    return found != view.groups.end() && found->has_settled_voters(servers);
  };
  co_return co_await nodes::wait_for_groups(env, admin, kArrangeLimit, arrived);
}

// Waits until exactly the group `lost` has no leader, and no leader has changed for a while.
Task<Result<void>> wait_for_leaders(Env& env, nodes::GroupAdmin& admin,
                                    std::optional<GroupId> lost) {
  std::map<GroupId, Term> terms;
  Instant since = env.now();
  const nodes::GroupsCondition at_rest = [&](const nodes::GroupsView& view) {
    for (const nodes::GroupSummary& group : view.groups) {
      const bool elected = std::exchange(terms[group.id], group.term) != group.term;
      if (group.id == lost ? group.available : !group.available || elected) since = env.now();
    }
    return env.now() - since >= kLeadersRest;
  };
  co_return co_await nodes::wait_for_groups(env, admin, kArrangeLimit, at_rest);
}

struct CallerCounts {
  std::atomic<uint64_t> done = 0;     // requests to healthy groups, within the measured time
  std::atomic<uint64_t> failed = 0;   // requests to healthy groups, at any time
  std::atomic<uint64_t> refused = 0;  // requests to the lost group
  double seconds = 0;                 // the length of the measurement window
};

class GroupLossRun {
 public:
  GroupLossRun(const Comparison& comparison, GroupedCluster& cluster, nodes::S3Endpoint gateway,
               const group_work::Directories& directories)
      : comparison_(comparison),
        cluster_(cluster),
        stores_(comparison.output, {std::move(gateway)}, 1),
        seconds_(comparison.options.seconds.value_or(kLossSeconds)) {
    for (const auto& [group, numbers] : directories) {
      groups_.push_back(group);
      directories_.push_back(numbers.front());
    }
  }

  Result<void> run() {
    TRY_VOID(move(groups_[1], {"meta-1", "meta-2", "meta-4"}));
    TRY_VOID(move(groups_[2], {"meta-1", "meta-2", "meta-4"}));
    TRY_VOID(move(groups_[3], {"meta-3", "meta-4", "meta-5"}));
    TRY_VOID(kill_server(cluster_.cluster(), server(1)));
    TRY_VOID(kill_server(cluster_.cluster(), server(5)));
    CallerCounts before;
    TRY_VOID(measure(std::nullopt, before));
    if (before.done == 0) return fail(Code::kUnavailable, "no request succeeded before the loss");
    TRY_VOID(start_server(cluster_.cluster(), server(1)));
    TRY_VOID(kill_server(cluster_.cluster(), server(4)));
    CallerCounts after;
    TRY_VOID(measure(groups_.back(), after));
    report(before, after);
    return {};
  }

 private:
  using Moment = std::chrono::steady_clock::time_point;

  const LocalNode& server(size_t number) const { return cluster_.servers().at(number - 1); }

  Result<void> move(GroupId group, const std::vector<std::string>& servers) {
    return cluster_.with_admin(
        [&](Env& env, nodes::GroupAdmin& admin) { return move_group(env, admin, group, servers); });
  }

  static nodes::S3Request put_in(uint32_t directory, uint32_t caller, uint64_t turn) {
    return {
        .method = "PUT",
        .path = group_work::path_in(directory, fmt::format("{}-{}", caller, turn % kKeysOfCaller)),
        .body = Buffer::take(std::string("x"))};
  }

  // Each caller takes the healthy groups in turn: a put, and a get of the same key.
  Result<void> call_healthy_groups(S3Connection& connection, uint32_t caller,
                                   CallerCounts& counts) {
    for (uint64_t turn = 0; std::chrono::steady_clock::now() < end_; ++turn) {
      const uint32_t directory = directories_[(caller + turn) % (directories_.size() - 1)];
      const nodes::S3Request put = put_in(directory, caller, turn);
      for (const nodes::S3Request& request : {put, nodes::S3Request{.path = put.path}}) {
        TRY(answer, connection.ask(request));
        const Moment now = std::chrono::steady_clock::now();
        if (!answer.good())
          ++counts.failed;
        else if (begin_ <= now && now < end_)
          ++counts.done;
      }
    }
    return {};
  }

  Result<void> call_lost_group(S3Connection& connection, uint32_t caller, CallerCounts& counts) {
    while (std::chrono::steady_clock::now() < end_) {
      TRY(answer, connection.ask(put_in(directories_.back(), caller, 0)));
      if (answer.good()) return fail(Code::kCorrupt, "a group without a quorum stored a key");
      ++counts.refused;
      std::this_thread::sleep_for(kPauseAfterRefusal);
    }
    return {};
  }

  // Writes once to each healthy group. This waits until the restarted server has caught up, which
  // its groups need in order to commit without the killed server.
  Result<void> write_to_healthy_groups() {
    S3Connection connection(stores_.gateway());
    for (size_t i = 0; i + 1 < directories_.size(); ++i) {
      const nodes::S3Request put = put_in(directories_[i], 0, 0);
      TRY_VOID(require_success_status(connection.ask(put), put.path));
    }
    return {};
  }

  Result<void> measure(std::optional<GroupId> lost, CallerCounts& counts) {
    TRY_VOID(cluster_.with_admin(
        [&](Env& env, nodes::GroupAdmin& admin) { return wait_for_leaders(env, admin, lost); }));
    TRY_VOID(write_to_healthy_groups());
    // On a busy machine a short window may pass without any answer.
    while (counts.done == 0 && counts.failed == 0)
      TRY_VOID(measure_window(lost.has_value(), counts));
    return {};
  }

  Result<void> measure_window(bool lost, CallerCounts& counts) {
    const std::chrono::duration<double> window(std::max(seconds_, counts.seconds));
    counts.seconds += window.count();
    begin_ = std::chrono::steady_clock::now() + kCallersWarmUp;
    end_ = begin_ + std::chrono::duration_cast<Duration>(window);
    TRY_VOID(stores_.in_threads(
        stores_.gateway(), kUnaffectedCallers + (lost ? kWaitingCallers : 0),
        [&](S3Connection& connection, uint32_t caller) {
          return caller < kUnaffectedCallers ? call_healthy_groups(connection, caller, counts)
                                             : call_lost_group(connection, caller, counts);
        }));
    return comparison_.check_signals();
  }

  void report(const CallerCounts& before, const CallerCounts& after) const {
    const double rate_before = static_cast<double>(before.done) / before.seconds;
    const double rate = static_cast<double>(after.done) / after.seconds;
    comparison_.output.object({{"bench", "groups"},
                               {"part", "loss"},
                               {"per_second_before", rate_before},
                               {"per_second", rate},
                               {"ratio", rate / rate_before},
                               {"failed_before", before.failed.load()},
                               {"failed", after.failed.load()},
                               {"refused_for_lost_group", after.refused.load()}});
    comparison_.output.line(fmt::format("with all four groups: {:.0f} op/s, {} failed", rate_before,
                                        before.failed.load()));
    comparison_.output.line(fmt::format(
        "with one group lost:  {:.0f} op/s, {} failed: {:.2f} of the rate before; {} puts into "
        "the lost group were refused",
        rate, after.failed.load(), rate / rate_before, after.refused.load()));
  }

  const Comparison& comparison_;
  GroupedCluster& cluster_;
  S3Stores stores_;
  const double seconds_;
  std::vector<GroupId> groups_;        // the last group is the one to be lost
  std::vector<uint32_t> directories_;  // one directory for each entry of groups_
  Moment begin_;                       // the start of the measured time
  Moment end_;
};

}  // namespace

Result<void> compare_loss(const Comparison& comparison) {
  TRY(placed, comparison.start(kLossShape));
  TRY(directories, group_work::spread_directories(*placed.cluster));
  if (directories.size() != kLossShape.groups)
    return fail(Code::kCorrupt, "the directories are in {} of {} groups", directories.size(),
                kLossShape.groups);
  TRY(gateway, placed.cluster->gateway());
  return GroupLossRun(comparison, *placed.cluster, std::move(gateway), directories).run();
}

}  // namespace dogfs::tool
