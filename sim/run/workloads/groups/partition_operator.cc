#include "sim/run/workloads/groups/partition_operator.h"

#include <utility>

#include "core/proto/group_status.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "sim/run/workloads/error_judge.h"

namespace dogfs::sim {
namespace {

constexpr Duration kGroupsRetryPause = 100ms;
// Caps automatic splits, which would hardly stop with the tiny split thresholds of a run.
constexpr uint32_t kAutomaticGroupsMax = 3;

proto::ChangeGroupsRequest groups_request(proto::ChangeGroupsRequest::Action action) {
  proto::ChangeGroupsRequest request;
  request.action = action;
  return request;
}

}  // namespace

Task<Result<proto::ChangeGroupsReply>> ask_about_groups(nodes::MetadataCalls& calls,
                                                        proto::ChangeGroupsRequest request) {
  // The limits of the command line.
  const bool splits = request.action == proto::ChangeGroupsRequest::Action::kSplit;
  const Duration limit = splits ? waits::kProcedure : waits::kOperation;
  CO_TRY(answer, co_await calls.ask(rpc::Method::kChangeGroups, rpc::serialize(request), limit));
  proto::ChangeGroupsReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  co_return reply;
}

PartitionOperator::PartitionOperator(Env& env, rpc::Client& rpc, std::vector<Address> metadata,
                                     Partitioning plan, std::function<void()> splits,
                                     ErrorJudge* errors)
    : env_(env),
      calls_(env, rpc, {.servers = std::move(metadata)}),
      plan_(plan),
      splits_(std::move(splits)),
      errors_(errors) {}

// Another split or move may be running, or a server may just have left. Like a change of members,
// a change of groups is a single attempt here, which ends as unknown if its server falls silent.
Task<Result<proto::ChangeGroupsReply>> PartitionOperator::ask(proto::ChangeGroupsRequest request) {
  const bool changes = request.action != proto::ChangeGroupsRequest::Action::kShow;
  return judged_by(errors_, "a change of groups", ask_about_groups(calls_, std::move(request)),
                   {Code::kPrecondition, Code::kNotFound},
                   changes ? kEveryMetadataServer : Needs());
}

Task<> PartitionOperator::prepare() {
  while (plan_.early && !all_split_) {
    co_await split_once();
    co_await env_.sleep(kGroupsRetryPause);
  }
}

Task<> PartitionOperator::work(const bool* done) {
  const auto most = static_cast<uint64_t>(2 * plan_.every.count());
  while (!*done) {
    co_await env_.sleep(Duration(static_cast<int64_t>(env_.random().below(most + 1))));
    if (!*done) co_await act();
  }
  if (!plan_.automatic) co_return;
  while (!co_await set_automatic(false)) co_await env_.sleep(kGroupsRetryPause);
}

Task<> PartitionOperator::act() {
  if (!all_split_) co_await split_once();
  auto shown = co_await ask(groups_request(proto::ChangeGroupsRequest::Action::kShow));
  if (!shown) co_return;
  const auto groups = static_cast<uint32_t>(shown->groups.size());
  const bool automatic = plan_.automatic && groups < plan_.count + kAutomaticGroupsMax;
  if (automatic != shown->automatic) co_await set_automatic(automatic);
  if (plan_.moves && groups > 1) co_await move_one(*std::move(shown));
}

Task<> PartitionOperator::split_once() {
  auto dry_run = groups_request(proto::ChangeGroupsRequest::Action::kSplit);
  dry_run.dry_run = true;
  dry_run.into = plan_.count;
  const auto planned = co_await ask(std::move(dry_run));
  if (!planned) {
    env_.log().debug("no split is planned: {}", planned.error());
    co_return;
  }
  all_split_ = planned->at == 0;
  if (all_split_) co_return;
  auto split = groups_request(proto::ChangeGroupsRequest::Action::kSplit);
  split.at = planned->at;
  splits_();
  const auto made = co_await ask(std::move(split));
  splits_();
  if (made) stepped_();
  if (!made) env_.log().info("the split at {} failed: {}", planned->at, made.error());
}

// Moves a group to random voters of the root group, which is the first row of `shown`.
Task<> PartitionOperator::move_one(proto::ChangeGroupsReply shown) {
  std::vector<uint32_t> servers;
  servers.reserve(shown.groups[0].voters.size());
  for (const auto& member : shown.groups[0].voters) servers.push_back(member.node.value);
  if (servers.size() <= kVoters) co_return;
  Random& random = env_.random();
  auto move = groups_request(proto::ChangeGroupsRequest::Action::kMove);
  const uint64_t row = random.between(1, shown.groups.size() - 1);
  move.group = shown.groups[row].id;
  for (size_t i = 0; i < kVoters; ++i) {
    std::swap(servers[i], servers[i + random.below(servers.size() - i)]);
    move.servers.push_back(std::to_string(servers[i]));
  }
  const auto begun = co_await ask(std::move(move));
  if (begun) stepped_();
  if (begun)
    ++moves_;
  else
    env_.log().debug("the group stays where it is: {}", begun.error());
}

Task<bool> PartitionOperator::set_automatic(bool on) {
  const auto action = on ? proto::ChangeGroupsRequest::Action::kAutoOn
                         : proto::ChangeGroupsRequest::Action::kAutoOff;
  const auto set = co_await ask(groups_request(action));
  co_return set.has_value();
}

}  // namespace dogfs::sim
