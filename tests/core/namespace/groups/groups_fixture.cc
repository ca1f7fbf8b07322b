#include "tests/core/namespace/groups/groups_fixture.h"

#include <algorithm>

#include "core/namespace/execution.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/partition/join.h"
#include "core/namespace/partition/partial_answer_merge.h"
#include "core/namespace/partition/read_ahead.h"
#include "core/namespace/store/groups/packing.h"

#include "tests/core/namespace/cluster_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr int kLockRoundsMax = 500;
constexpr PrefetchLimits kShortReach{.rows = 4,
                                     .blocks = true};  // so that scans take several rounds

template <class Kind, class Variant>
const Kind* answer_of_kind(const Result<Variant>& response) {
  return response ? std::get_if<Kind>(&*response) : nullptr;
}

template <class T>
void require_success(const Result<T>& result) {
  REQUIRE_MESSAGE(result.has_value(), (result ? "" : result.error().message));
}

void require_step_done(const Response& response) {
  require_success(response);
  REQUIRE(std::holds_alternative<Done>(*response));
}

}  // namespace

GroupsFixture::GroupsFixture(uint32_t version) {
  // Lets the cluster assign the servers' ids, since only such servers can be imported elsewhere.
  ClusterFixture fs(0, "rs-4-2", version);
  for (uint32_t i = 1; i <= 6; ++i) {
    RegisterNode joins = ClusterFixture::server(i);
    joins.node = {};
    require_success(fs.lead(joins));
  }
  client = fs.client;
  groups.emplace(kRootGroup, std::move(fs.machine));
}

GroupId GroupsFixture::split(GroupId group, uint64_t stripe_names) {
  const SlotRange slots = groups.at(group).tables().local().slots();
  const Slot at(static_cast<uint16_t>(slots.first + slots.size() / 2));
  require_step_done(step(group, SplitGroup{at, stripe_names}));
  const auto snapshot = groups.at(group).take_split();
  REQUIRE(snapshot.has_value());
  const GroupId child(at.value);
  auto restore = groups[child].begin_restore();
  std::string position;
  while (const auto piece = snapshot->next_piece(position, 4096))
    require_success(restore.add(*piece));
  require_success(restore.finish());
  require_step_done(step(group, ConfirmSplit{child}));
  return child;
}

Command GroupsFixture::request_to(GroupId group, Operation operation) {
  ++request_.value;
  return {.client = client,
          .request = request_,
          .acknowledged_below = request_,
          .wall = wall,
          .operation = std::move(operation),
          .asker = asker,
          .route = Route{.group = group, .seen = groups.at(group).applied()}};
}

Response GroupsFixture::apply(GroupId group, const Command& command) {
  StateMachine& machine = groups.at(group);
  Response response = machine.apply(machine.applied().next(), command);
  const auto* unfinished = answer_of_kind<Unfinished>(response);
  if (unfinished == nullptr || unfinished->leased.empty()) return response;
  REQUIRE(apply(group, {.operation = EndDirectoryLeases{unfinished->leased}}));
  return apply(group, command);
}

Response GroupsFixture::step(GroupId group, const GroupStep& step) {
  return apply(group, {.operation = as_operation(step)});
}

Response GroupsFixture::lead(GroupId group, const Operation& operation) {
  return run(group, {.wall = wall, .operation = operation});
}

Response GroupsFixture::ask(const Operation& operation) {
  last_asked = first_asked;
  for (uint32_t referrals = 0;; ++referrals) {
    REQUIRE(referrals <= Route::kReferralsMax);
    Command command = request_to(last_asked, operation);
    command.route->referrals = referrals;
    Response response = run(last_asked, std::move(command));
    const auto* elsewhere = answer_of_kind<Elsewhere>(response);
    if (elsewhere == nullptr) return response;
    last_asked = owner_of(Slot(static_cast<uint16_t>(elsewhere->slot)));
  }
}

QueryResponse GroupsFixture::read_as(const Query& query, const Asker* reader) {
  last_asked = first_asked;
  if (groups.size() == 1) return groups.at(kRootGroup).answer(query, reader);
  QueryResponse response;
  for (uint32_t referrals = 0;; ++referrals) {
    const StateMachine& machine = groups.at(last_asked);
    std::optional<QueryFanOut> spread;
    const auto conflict = read_in_single_group(machine.tables(), [&] {
      spread = fan_out_of(machine.tables(), query);
      if (!spread) response = machine.answer(query, reader);
    });
    if (spread) return gather(query, *spread);
    if (!conflict) return response;
    REQUIRE_FALSE(conflict->locked);
    if (!conflict->elsewhere || referrals == Route::kReferralsMax) break;
    last_asked = owner_of(Slot(static_cast<uint16_t>(conflict->elsewhere->slot)));
  }
  read_with_locks([&](const StateMachine& view) { response = view.answer(query, reader); });
  return response;
}

void GroupsFixture::read_with_locks(const std::function<void(const StateMachine&)>& read) {
  Transaction transaction = begin(last_asked);
  lock_until_unhindered(transaction, [&] {
    return read_jointly(groups.at(last_asked).tables(), transaction.read_sets, read);
  });
  end(transaction.id);
}

QueryResponse GroupsFixture::gather(const Query& query, const QueryFanOut& spread) {
  const StateMachine& asked = groups.at(last_asked);
  if (is_answer_local(asked.tables(), spread)) {
    ++shares;
    return asked.answer(query);
  }
  std::vector<const StateMachine*> sources;
  for (const auto& [group, machine] : groups)
    if (machine.tables().local().slots().meets(spread.slots)) sources.push_back(&machine);
  PartialAnswerMerge merge(query, sources.size());
  for (auto asks = merge.next(); !asks.empty(); asks = merge.next()) {
    for (const PartialAnswerMerge::SourceRequest& ask : asks) {
      const StateMachine& source = *sources[ask.source];
      const auto* keys = std::get_if<ObjectsQuery>(&ask.query);
      PartialAnswer share;
      REQUIRE_FALSE(read_local_rows(source.tables(), {.since = source.applied()}, [&] {
        if (keys != nullptr)
          share.answer = list_own_keys(source.tables(), *keys, ask.portion, share.notes);
        else
          share.answer = source.answer(ask.query);
      }));
      ++shares;
      merge.add(ask.source, std::move(share));
    }
    for (const std::string& key : merge.take_cross_group_keys()) {
      PartialAnswer share;
      read_with_locks([&](const StateMachine& view) {
        share = list_cross_group_key(view.tables(), std::get<ObjectsQuery>(query), key);
      });
      merge.add_cross_group_answer(std::move(share));
    }
  }
  return std::move(merge).finish();
}

Response GroupsFixture::run(GroupId group, Command command) {
  Response response = apply(group, command);
  const auto* unfinished = answer_of_kind<Unfinished>(response);
  if (unfinished == nullptr || unfinished->locked || !unfinished->unread.empty()) return response;
  Transaction transaction = begin(group);
  lock_until_unhindered(transaction, [&] {
    const auto ahead = [&](const StateMachine& view) {
      read_ahead(view.tables(), command.operation);
    };
    const auto missing = read_jointly(groups.at(group).tables(), transaction.read_sets, ahead);
    return missing ? missing : dry_run_command(groups.at(group), command, transaction);
  });
  command.transaction = pack(transaction);
  response = apply(group, command);
  unfinished = answer_of_kind<Unfinished>(response);
  REQUIRE_MESSAGE((unfinished == nullptr || !unfinished->unread.empty()),
                  "the decision needs more than its rehearsal");
  if (!delays_outcomes) end(transaction.id);
  return response;
}

Transaction GroupsFixture::begin(GroupId coordinator) {
  return {.id = {coordinator, Term(1), ++transactions_}, .index = groups.at(coordinator).applied()};
}

void GroupsFixture::lock_until_unhindered(Transaction& transaction, const Attempt& attempt) {
  for (int round = 0; const auto conflict = attempt(); ++round) {
    REQUIRE(round < kLockRoundsMax);
    REQUIRE_FALSE(conflict->locked);
    REQUIRE_FALSE(conflict->wants.empty());
    ++lock_rounds;
    most_wants = std::max(most_wants, conflict->wants.size());
    PrefetchLimits reach = kShortReach;
    reach.chains = round > 2;
    lock(transaction, conflict->wants, reach);
  }
}

void GroupsFixture::lock(Transaction& transaction, const std::vector<WantedLock>& wants,
                         PrefetchLimits reach) {
  for (auto& [group, machine] : groups) {
    const SlotRange slots = machine.tables().local().slots();
    const auto meets = [slots](const WantedLock& want) { return want.slots.meets(slots); };
    if (group == transaction.id.coordinator || std::ranges::none_of(wants, meets)) continue;
    const LockSet claim = plan_claim(machine.tables(), wants, reach);
    require_step_done(step(group, LockRows{transaction.id, slots, claim}));
    const LogIndex since = machine.tables().local().groups().locks().at(transaction.id).since;
    transaction.read_sets.push_back(
        gather_read_sets(machine.tables(), machine.applied(), since, claim));
  }
}

void GroupsFixture::end(const TransactionId& transaction) {
  const auto decision = groups.at(transaction.coordinator).tables().local().decision(transaction);
  const std::vector<CommittedWrites> outcomes =
      decision ? decision->outcomes : std::vector<CommittedWrites>();
  for (const auto& [group, machine] : groups) {
    if (!machine.tables().local().groups().locks().contains(transaction)) continue;
    UnlockRows unlock{transaction};
    const auto own = std::ranges::find(outcomes, group, &CommittedWrites::group);
    if (own != outcomes.end()) {
      check();  // the invariants must hold while the transaction is half applied
      unlock = step_to_install(groups.at(transaction.coordinator).tables(), transaction, *own);
    }
    require_step_done(step(group, unlock));
  }
  if (!decision) return;
  require_step_done(step(transaction.coordinator, ForgetDecision{transaction}));
  last_transaction = transaction;
  last_outcomes = outcomes;
  ++joint_writes;
}

std::vector<const Tables*> GroupsFixture::all_tables() const {
  std::vector<const Tables*> all;
  all.reserve(groups.size());
  for (const auto& [group, machine] : groups) all.push_back(&machine.tables());
  return all;
}

StateMachine GroupsFixture::joined() const {
  return {join_groups(all_tables()), groups.at(kRootGroup).applied()};
}

void GroupsFixture::check() const {
  require_success(check_groups(all_tables()));
  require_success(check_invariants(joined()));
}

}  // namespace dogfs::metadata
