#include "nodes/metadata/group_balancer.h"

#include <algorithm>
#include <iterator>

#include "core/base/words.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/group_status.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/group_replica.h"
#include "nodes/metadata/other_groups.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/security/audit.h"
#include "nodes/metadata/security/keys/key_guards.h"
#include "nodes/metadata/security/keys/key_watch.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookAfterGroupsEvery = 1s;
constexpr Duration kPauseAfterGroupChange = 3s;
constexpr Duration kUntilNextSplit = 1s;
constexpr Duration kGroupChangeLimit = waits::kInsideRequest;
constexpr Duration kLookForTurnToMove = 20ms;

std::vector<raft::Member> voters_in_status(const proto::GroupStatus& status) {
  std::vector<raft::Member> voters;
  voters.reserve(status.voters.size());
  for (const proto::GroupVoter& member : status.voters)
    voters.push_back({member.node, member.store});
  return voters;
}

const GroupLayout::Group* find_group(const GroupLayout& layout, uint32_t id) {
  const auto found = std::ranges::find(
      layout.groups, id, [](const auto& group) { return uint32_t{group.slots.first}; });
  return found == layout.groups.end() ? nullptr : &*found;
}

std::unexpected<Error> no_such_group(uint32_t id) {
  return fail(Code::kNotFound, "there is no metadata group {}; see: dogfs admin groups", id);
}

// Whether too few of the group's servers run for an election. Unknown voters may be any servers.
bool lacks_election_quorum(const GroupLayout::Group& group, const GroupLayout& layout,
                           const raft::Core& root) {
  const auto runs = [&](const raft::Member& voter) {
    const auto server = std::ranges::find(layout.servers, voter.node, &raft::Member::node);
    return server != layout.servers.end() && !root.is_silent(*server);
  };
  if (group.voters.empty()) return !std::ranges::all_of(layout.servers, runs);
  return std::ranges::count_if(group.voters, runs) <= std::ssize(group.voters) / 2;
}

}  // namespace

GroupLayout GroupBalancer::layout() const {
  const raft::Core& core = root_.group.host().core();
  GroupLayout out{.groups = {}, .servers = {}, .silent = {}};
  // A server counts once it votes, and until it is asked to leave.
  for (const raft::Member& server : raft::membership_of(core.configuration()).voters)
    if (core.configuration().is_voter(server)) out.servers.push_back(server);
  for (const raft::Member& server : out.servers)
    if (server != core.self() && !core.is_heard(server)) out.silent.insert(server.node);
  const KeyInventory keys = keys_.inventory();
  for (const raft::Member& server : out.servers)
    if (keys.lacks(server.node) || (keys.needed != 0 && keys.find(server.node) == nullptr))
      out.keyless.insert(server.node);
  out.sites = placement::Sites(root_.group.state().cluster_map(), options_.machines);
  for (const proto::GroupStatus& status : others_.statuses()) {
    GroupLayout::Group& group = out.groups.emplace_back();
    group.slots = {static_cast<uint16_t>(status.id.value), static_cast<uint16_t>(status.last_slot)};
    group.voters = voters_in_status(status);
    for (const NodeId node : status.silent_members) group.silent.emplace(node);
    group.leader = status.leader;
    group.rows = status.rows;
    group.load = status.load;
    group.at_rest = status.available && !status.moving;
  }
  return out;
}

Task<> GroupBalancer::run() {
  const auto has_work = [this] {
    return directory_.partitioned() || root_.group.state().tables().local().group().automatic;
  };
  for (;; co_await env_.sleep(kLookAfterGroupsEvery)) {
    while (!has_work()) co_await root_.group.stepped().wait();
    co_await root_.group.leadership();
    if (co_await root_.group.host().read_barrier()) co_await rebalance_groups();
  }
}

// A new leader does not know how long a server has been down, so the timeout starts again.
void GroupBalancer::note_unresponsive_servers(GroupLayout& now) {
  if (std::exchange(term_, root_.group.term()) != root_.group.term()) {
    unresponsive_since_.clear();
    chosen_.reset();
  }
  std::map<raft::Member, Instant> still;
  for (const raft::Member& server : now.servers)
    if (now.silent.contains(server.node))
      still[server] = unresponsive_since_.try_emplace(server, env_.now()).first->second;
  unresponsive_since_ = std::move(still);
  if (!root_.group.state().tables().local().group().automatic) return;
  for (const auto& [server, since] : unresponsive_since_)
    if (env_.now() - since >= options_.replace_after) now.dead.insert(server.node);
}

const ServerSets& GroupBalancer::sets_for(const GroupLayout& now) {
  std::vector<raft::Member> servers = now.usable();
  if (!chosen_ || chosen_->servers != servers || chosen_->sites != now.sites)
    chosen_ = ChosenSets{std::move(servers), now.sites, choose_sets(now)};
  return chosen_->sets;
}

// Whether groups that inherited all servers in a split may shrink now. They wait until an
// operator's series of splits has ended, and all servers have reported their zones and builds. The
// groups can then spread evenly just by dropping members.
bool GroupBalancer::may_reduce_voters(const GroupLayout& now) const {
  return env_.now() >= splits_until_ &&
         std::ranges::all_of(now.servers, [&](const raft::Member& server) {
           const placement::Node* node = root_.group.state().cluster_map().find(server.node);
           return node == nullptr || node->newest_version != 0 || now.silent.contains(server.node);
         });
}

// A step that fails is tried again in the next round.
Task<> GroupBalancer::rebalance_groups() {
  GroupLayout now = layout();
  note_unresponsive_servers(now);
  if (!now.groups.front().at_rest) co_return;
  if (std::ranges::any_of(now.data_groups(), &GroupLayout::Group::is_wide) &&
      !may_reduce_voters(now))
    co_return;
  const ServerSets sets = sets_for(now);
  const std::vector<GroupMove> moves = needed_moves(now, sets);
  for (const GroupMove& needed : moves) (void)co_await move(needed, &now);
  if (!moves.empty()) co_return;
  for (const auto& [group, leader] : handovers(now)) {
    proto::GroupRequest request;
    request.set_hand_over_to(leader.value);
    (void)co_await directory_.ask(group, std::move(request), kGroupChangeLimit);
  }
  const auto is_whole = [](const GroupLayout::Group& group) { return group.silent.empty(); };
  const bool calm = now.silent == now.dead && env_.now() >= paused_until_ &&
                    std::ranges::all_of(now.groups, &GroupLayout::Group::at_rest) &&
                    std::ranges::all_of(now.data_groups(), is_whole);
  if (!root_.group.state().tables().local().group().automatic || !calm) co_return;
  // Do not rebalance while a live server lacks the master key, which may be missing only briefly.
  const bool keyed = std::ranges::includes(now.dead, now.keyless);
  if (auto better = keyed ? improving_move(now, sets) : std::nullopt)
    (void)co_await move(*std::move(better), &now);
  else if (const auto at = split_due(now, options_); at && now.silent.empty())
    (void)co_await split(*at);
  else
    co_return;
  paused_until_ = env_.now() + kPauseAfterGroupChange;
}

FaultTolerance GroupBalancer::fault_tolerance(const std::vector<raft::Member>& servers) const {
  GroupLayout then = layout();
  if (servers != root_.group.host().core().configuration().voters)
    then = layout_after(std::move(then), servers);
  then.groups.front().voters = servers;
  FaultTolerance out{.losses = (servers.size() - 1) / 2};
  for (const GroupLayout::Group& group : then.groups) {
    // A group that this leader has never heard may have the fewest voters.
    const size_t voters = group.voters.empty() ? kGroupVoters : group.voters.size();
    if ((voters - 1) / 2 < out.losses) {
      out.losses = (voters - 1) / 2;
      out.limit =
          fmt::format(", since group {} has {}", group.slots.first, counted(voters, "voter"));
    }
    const auto exposure = then.sites.find_quorum_risk(node_ids(group.voters), node_ids(servers));
    if (exposure && out.exposure.empty())
      out.exposure = fmt::format("group {} stops if {} fails", group.slots.first, exposure->domain);
  }
  return out;
}

// A plan may be older than an operator's move, and must not undo it. So the moves of a group take
// turns, and a planned move first checks that the group still has the voters that the plan saw.
Task<Result<void>> GroupBalancer::move(GroupMove move, const GroupLayout* planned_from) {
  const GroupId group = move.group;
  while (env_.now() < moving_until_[group]) co_await env_.sleep(kLookForTurnToMove);
  const Duration limit = root_.group.host().stretched(kGroupChangeLimit, round_trips::kGroupCall);
  const Instant until = moving_until_[group] = env_.now() + 2 * limit;
  Result<void> done;
  if (planned_from != nullptr)
    done = co_await check_voters(group, find_group(*planned_from, group.value)->voters);
  if (done && moving_until_[group] == until) done = co_await send_move(std::move(move));
  if (moving_until_[group] == until) moving_until_.erase(group);
  co_return done;
}

Task<Result<void>> GroupBalancer::check_voters(GroupId group, std::vector<raft::Member> expected) {
  proto::GroupRequest request;
  request.set_status(true);
  CO_TRY(answer, co_await directory_.ask(group, std::move(request), kGroupChangeLimit));
  proto::GroupStatus status;
  CO_TRY_VOID(rpc::parse(answer, status));
  if (voters_in_status(status) == expected) co_return Result<void>();
  co_return fail(Code::kUnavailable, "group {} has moved meanwhile", group);
}

Task<Result<void>> GroupBalancer::send_move(GroupMove move) {
  env_.log().info("group {} moves to {}", move.group, names(move.voters));
  proto::GroupRequest request;
  for (const raft::Member& voter : move.voters) {
    proto::GroupMember& row = *request.mutable_move()->add_voters();
    row.set_node(voter.node.value);
    row.set_store(voter.store.value);
  }
  CO_TRY_VOID(co_await directory_.ask(move.group, std::move(request), kGroupChangeLimit));
  co_return Result<void>();
}

// A refusal may answer a retry of a split that succeeded, so success is checked by looking for the
// new group.
Task<Result<void>> GroupBalancer::split(Slot at) {
  const GroupId parent = directory_.group_of(at);
  const GroupId child(at.value);
  proto::GroupRequest request;
  if (parent != child) {
    env_.log().info("group {} is split at slot {}", parent, at);
    request.set_step(
        metadata::pack(metadata::GroupStep(metadata::SplitGroup{at, options_.stripe_names})));
    const auto done = co_await directory_.ask(parent, request, kGroupChangeLimit);
    co_await others_.refresh_statuses();
    if (directory_.group_of(at) != child)
      co_return fail(done ? Error{Code::kUnavailable, "the split goes on"} : done.error());
  }
  request.set_status(true);
  const auto leads = co_await directory_.ask(child, std::move(request), kGroupChangeLimit);
  if (!leads) co_return fail(Code::kUnavailable, "group {} has no leader yet", child);
  // Record the status now: after a slow first election, polls would skip the group as unresponsive.
  proto::GroupStatus status;
  CO_TRY_VOID(rpc::parse(*leads, status));
  directory_.note(status);
  co_return Result<void>();
}

// --- Requests of operators ---

void GroupBalancer::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kChangeGroups,
                audited(env_, [this](rpc::Call call) { return change(std::move(call)); }));
}

Task<Result<rpc::Reply>> GroupBalancer::change(rpc::Call call) {
  Request request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!root_.group.leading()) co_return directory_.redirect(kRootGroup, &root_.group.host());
  CO_TRY_VOID(co_await root_.group.host().read_barrier());
  co_await others_.refresh_statuses();
  Reply reply;
  if (request.action != Request::Action::kShow) CO_TRY_VOID(check_version());
  switch (request.action) {
    case Request::Action::kShow: break;
    case Request::Action::kSplit: CO_TRY_VOID(co_await handle_split_request(request, reply)); break;
    case Request::Action::kMove: CO_TRY_VOID(co_await handle_move_request(request, reply)); break;
    case Request::Action::kAutoOn:
    case Request::Action::kAutoOff: CO_TRY_VOID(co_await switch_automatic(request, reply)); break;
    default:
      co_return fail(Code::kUnsupported, "this leader does not know the request; upgrade it");
  }
  if (request.action != Request::Action::kShow && !request.dry_run)
    co_await others_.refresh_statuses();
  if (!root_.group.leading()) co_return fail(Code::kUnavailable, "another server has come to lead");
  reply.groups = others_.statuses();
  reply.automatic = root_.group.state().tables().local().group().automatic;
  co_return leader_reply(root_.group.host().applied(), to_wire(reply));
}

Result<void> GroupBalancer::check_version() const {
  const metadata::SettingsRow& row = root_.group.state().tables().settings();
  if (row.settings.cluster_version < metadata::kGroupsVersion)
    return fail(Code::kPrecondition,
                "groups need cluster version {}, and this cluster is at {}; when all servers run "
                "this build: dogfs admin upgrade",
                metadata::kGroupsVersion, row.settings.cluster_version);
  if (!row.importing) return {};
  return fail(Code::kPrecondition, "an import is in progress; change the groups when it has ended");
}

Result<std::optional<Slot>> GroupBalancer::choose_split(const Request& request) const {
  const GroupLayout now = layout();
  if (request.at >= metadata::kSlots)
    return fail(Code::kInvalid, "there is no slot {}", request.at);
  const Slot at(static_cast<uint16_t>(request.at));
  if (at && directory_.group_of(at).value == at.value) return at;
  if (request.into > metadata::kGroupsMax ||
      (now.groups.size() >= metadata::kGroupsMax && request.into == 0))
    return fail(Code::kTooLarge, "a cluster has at most {} groups", metadata::kGroupsMax);
  if (at) return at;
  if (request.into > 0) return split_towards(now, request.into);
  const auto weight = [](const GroupLayout::Group& group) {
    return std::tuple(group.slots.size() > 1, group.rows, group.slots.size());
  };
  const GroupLayout::Group* group = request.group
                                        ? find_group(now, request.group->value)
                                        : &*std::ranges::max_element(now.groups, {}, weight);
  if (group == nullptr) return no_such_group(request.group->value);
  if (const auto point = split_point(now, *group)) return point;
  return fail(Code::kPrecondition, "group {} has one slot, and cannot be split",
              group->slots.first);
}

Task<Result<void>> GroupBalancer::handle_split_request(Request request, Reply& reply) {
  CO_TRY(at, choose_split(request));
  if (!at) co_return Result<void>();
  const proto::GroupStatus parent =
      directory_.partitioned() ? directory_.status(directory_.group_of(*at)) : root_.status();
  reply.at = at->value;
  reply.plan.push_back(
      fmt::format("group {} gives the slots {} to {} to a new group {}, on the same servers",
                  parent.id, *at, parent.last_slot, *at));
  if (!directory_.partitioned())
    reply.plan.push_back(
        "from then on clients of earlier releases are refused; groups never merge again");
  if (request.dry_run) co_return Result<void>();
  const Duration limit = root_.group.host().stretched(kGroupChangeLimit, round_trips::kGroupCall);
  splits_until_ = env_.now() + 2 * limit + kUntilNextSplit;
  const auto done = co_await split(*at);
  if (done) splits_until_ = env_.now() + kUntilNextSplit;
  co_return done;
}

Task<Result<void>> GroupBalancer::handle_move_request(Request request, Reply& reply) {
  KeyInventory keys = keys_.inventory();
  if (keys.needed != 0) keys = co_await keys_.poll_key_holders();
  if (!root_.group.leading()) co_return fail(Code::kUnavailable, "another server has come to lead");
  const GroupLayout now = layout();
  const GroupId id = request.group.value_or(kRootGroup);
  const GroupLayout::Group* group = find_group(now, id.value);
  if (group == nullptr) co_return no_such_group(id.value);
  if (id == kRootGroup)
    co_return fail(
        Code::kPrecondition,
        "group 0 is on all metadata servers; change them with: dogfs admin add, or remove");
  GroupMove wanted{id, {}};
  // A refusal is final only if servers are down. During an election the client asks again.
  const raft::Core& core = root_.group.host().core();
  const auto heard = directory_.check_not_missed(wanted.group);
  if (!heard && lacks_election_quorum(*group, now, core))
    co_return fail(Code::kPrecondition, "{}", heard.error().message);
  if (!heard) co_return heard;
  for (const std::string& text : request.servers) {
    const auto server = std::ranges::find_if(now.servers, [&](const raft::Member& member) {
      return names({member}) == text || fmt::to_string(member.node.value) == text;
    });
    if (server == now.servers.end())
      co_return fail(Code::kNotFound, "{} is no metadata server of this cluster; they are {}",
                     metadata::shown(text), names(now.servers));
    if (std::ranges::count(wanted.voters, *server) > 0)
      co_return fail(Code::kInvalid, "{} is named twice", names({*server}));
    if (now.silent.contains(server->node) && std::ranges::count(group->voters, *server) == 0)
      co_return fail(core.is_silent(*server) ? Code::kPrecondition : Code::kUnavailable,
                     "{} does not answer; start it, or choose another server", names({*server}));
    wanted.voters.push_back(*server);
  }
  const size_t least = std::min(kGroupVoters, now.servers.size());
  if (wanted.voters.size() < least || wanted.voters.size() > kGroupVotersMax)
    co_return fail(Code::kInvalid, "a group has {} to {} members; name all that it is to have",
                   least, kGroupVotersMax);
  CO_TRY_VOID(check_key_of_move(keys, group->voters, wanted.voters));
  reply.plan.push_back(
      fmt::format("group {} is on {}, and moves to {}; new members get its {} first", wanted.group,
                  names(group->voters), names(wanted.voters), counted(group->rows, "row")));
  if (const auto exposure =
          now.sites.find_quorum_risk(node_ids(wanted.voters), node_ids(now.servers)))
    reply.plan.push_back(
        fmt::format("warning: group {} then stops if {} fails", wanted.group, exposure->domain));
  if (request.dry_run) co_return Result<void>();
  co_return co_await move(std::move(wanted));
}

Task<Result<void>> GroupBalancer::switch_automatic(Request request, Reply& reply) {
  const bool on = request.action == Request::Action::kAutoOn;
  reply.plan.push_back(
      on ? fmt::format("a group splits at {} rows or {} requests a second, and groups move "
                       "to fixed sets of servers in different zones, one change at a time",
                       options_.split_rows, options_.split_load)
         : "groups split and move only when you say so, or when a member is removed");
  if (on)
    reply.plan.push_back(
        fmt::format("a member that is unresponsive for {} is replaced in its groups",
                    seconds_in_words(static_cast<uint64_t>(to_ms(options_.replace_after) / 1000))));
  if (on && !directory_.partitioned())
    reply.plan.push_back("after the first split, clients of earlier releases are refused");
  if (request.dry_run) co_return Result<void>();
  chosen_.reset();  // the operator may have moved groups since the sets were chosen
  co_return co_await root_.participant.take_step(metadata::SetAutomatic{on});
}

std::string GroupBalancer::names(const std::vector<raft::Member>& members) const {
  std::string text;
  for (const raft::Member& member : members) {
    const placement::Node* node = root_.group.state().cluster_map().find(member.node);
    text += text.empty() ? "" : ", ";
    text += node != nullptr ? node->name : fmt::format("node {}", member.node);
  }
  return text;
}

}  // namespace dogfs::nodes
