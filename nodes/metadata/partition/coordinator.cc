#include "nodes/metadata/partition/coordinator.h"

#include <algorithm>

#include "core/base/backoff.h"
#include "core/env/hold_up.h"
#include "core/env/nursery.h"
#include "core/namespace/execution.h"
#include "core/namespace/partition/read_ahead.h"
#include "core/namespace/partition/row_sources.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/partition/rounds.h"

namespace dogfs::nodes {
namespace {

using metadata::Conflict;
using metadata::Transaction;
using metadata::TransactionId;
using metadata::WantedLock;

// How long conflicts are retried: less than the time after which a client resends its request.
constexpr Duration kConflictsPatience = waits::kInsideRequest;
constexpr Duration kParticipantLimit = waits::kParticipant;
constexpr Duration kLookAtDecisionsEvery = 200ms;

// Each round of row locks costs a commit. After this many, a read locks whole groups instead.
constexpr int kRoundsOfRowLocks = 16;
constexpr size_t kWantsKeptMax = 1024;

// The most entries in one transaction step, whose rows must fit in its log entry.
constexpr uint32_t kStepEntriesMax = 64;

Error not_leader_error() { return {Code::kNotLeader, "this server leads the group no more"}; }

proto::GroupRequest step_request(const metadata::GroupStep& step) {
  proto::GroupRequest request;
  request.set_step(metadata::pack(step));
  return request;
}

bool have_common_want(const std::vector<WantedLock>& some, const std::vector<WantedLock>& others) {
  const auto is_same = [](const WantedLock& a, const WantedLock& b) {
    return a.fields() == b.fields();
  };
  return std::ranges::find_first_of(some, others, is_same) != some.end();
}

// Makes SetQuota also lock the directory's usage. A group that knows of no quota would otherwise
// ignore the lock on the new quota, and outgrow it. Later cluster versions take these locks anyway.
void hold_growth(const metadata::StateMachine& view, const metadata::Operation& operation) {
  const auto* set = std::get_if<metadata::SetQuota>(&operation);
  if (set == nullptr || set->quota == metadata::Quota()) return;
  std::ignore = view.answer(metadata::UseQuery{.path = set->path}, nullptr);
}

}  // namespace

// One try of a transaction. At its end the participants that get no outcome are unlocked.
class Coordinator::Running {
 public:
  Running(Coordinator& coordinator, LogIndex index)
      : transaction{.id = {coordinator.group_.id(), coordinator.group_.term(),
                           coordinator.next_number_++},
                    .index = index},
        coordinator_(coordinator) {
    coordinator_.running_.insert(transaction.id);
  }
  ~Running() {
    coordinator_.running_.erase(transaction.id);
    if (coordinator_.children_ == nullptr) return;
    for (const GroupId group : asked)
      coordinator_.children_->spawn(coordinator_.unlock(group, transaction.id));
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  Transaction transaction;
  std::set<GroupId> asked;

 private:
  Coordinator& coordinator_;
};

Coordinator::Coordinator(Env& env, MetadataGroup& group, GroupDirectory& directory)
    : env_(env), group_(group), directory_(directory), retries_(env, directory) {
  group_.set_finisher(
      [this](metadata::Command command, Committed tried, MetadataGroup::Premise premise) {
        return finish_for_leader(std::move(command), std::move(tried), std::move(premise));
      });
}

Coordinator::~Coordinator() { group_.set_finisher({}); }

Task<> Coordinator::run(Nursery& children) {
  struct ExitGuard {
    Nursery*& children;
    ~ExitGuard() { children = nullptr; }
  } const leave{children_ = &children};
  for (;; co_await env_.sleep(kLookAtDecisionsEvery)) {
    co_await group_.leadership();
    for (const TransactionId& transaction : group_.state().tables().local().groups().decisions())
      if (!running_.contains(transaction) && !installing_.contains(transaction) &&
          !refused_.contains(transaction))
        children.spawn(install(transaction));
  }
}

// --- Locking ---

// The coordinator's own group is read as it is now, the others as they were locked. A read barrier
// after each round ensures that its own state is not older than theirs.
Task<Result<bool>> Coordinator::lock_all(Running& running, Plan& plan) {
  // The id has the present term, so only its leader may use it. A deposed leader that tried again
  // would lock and unlock under the id of one of its successor's transactions.
  if (!group_.leads(running.transaction.id.term)) co_return fail(not_leader_error());
  // After an upgrade a command may need fewer locks, and its earlier locks could stop all writes.
  const auto version = [this] { return group_.state().settings().cluster_version; };
  const auto is_outdated = [&] { return !plan.only_reads && plan.version != version(); };
  if (is_outdated()) plan.wants.clear();
  plan.version = version();
  if (!plan.only_reads && !plan.wants.empty()) {
    if (!co_await review_wanted_locks(running, plan) || is_outdated()) co_return false;
  }
  std::vector<WantedLock> wants = plan.wants;
  std::optional<Instant> patience;
  for (int round = 0; round < kRoundsMax; ++round) {
    if (!wants.empty() || round == 0) {
      CO_TRY(locked, co_await lock(running, plan, std::move(wants)));
      if (!locked) co_return false;
      CO_TRY_VOID(co_await group_.host().read_barrier());
    }
    if (!group_.leads(running.transaction.id.term)) co_return fail(not_leader_error());
    if (is_outdated()) co_return false;
    directory_.learn(group_.state().tables().local().slots());
    auto conflict = plan.attempt(running.transaction);
    if (!conflict) co_return true;
    wants = std::move(conflict->wants);
    if (!wants.empty())
      env_.log().debug("group {}: round {} of a transaction wants {:?} of slot {}", group_.id(),
                       round, wants.front().keys.begin, wants.front().slots.first);
    if (conflict->locked) {
      if (!patience) patience = group_.end_of_patience();
      const MetadataGroup::Waiter waiter(group_);
      if (!co_await group_.stepped().wait_until(*patience)) co_return false;
    }
    if (plan.wants.size() + wants.size() <= kWantsKeptMax)
      plan.wants.insert(plan.wants.end(), wants.begin(), wants.end());
    if (plan.place != nullptr && plan.place->must_wait(wants)) co_return false;
    widen_prefetch(plan.reach, round);
    if (round == kRoundsOfRowLocks && plan.only_reads) plan.reach.whole = true;
  }
  co_return fail(too_many_rounds());
}

// Runs before a retry locks anything. The winning transaction may have made the locks needless, as
// by lending quota. That shows only once its outcome has arrived; returns false if it has not.
Task<bool> Coordinator::review_wanted_locks(Running& running, Plan& plan) {
  const Instant patience = group_.end_of_patience();
  while (const auto conflict = plan.attempt(running.transaction)) {
    if (!conflict->locked) {
      if (have_common_want(conflict->wants, plan.wants)) co_return true;
      break;
    }
    const MetadataGroup::Waiter waiter(group_);
    if (!co_await group_.stepped().wait_until(patience)) co_return false;
    if (!group_.leads(running.transaction.id.term)) co_return false;
  }
  plan.wants.clear();
  plan.place->leave();
  co_return true;
}

// An unresponsive group goes first and alone, so that no rows are locked while it fails to answer.
// A retry then asks its lowest group alone. Conflicting transactions meet there, instead of each
// winning some groups.
Task<Result<bool>> Coordinator::lock(Running& running, Plan& plan, std::vector<WantedLock> wants) {
  auto by_group = wanted_locks_by_group(directory_, group_.id(), wants);
  Result<bool> locked = true;
  const bool is_retry = plan.place != nullptr && plan.place->has_joined();
  enum class Stage : uint8_t { kMissed, kLowest, kRest };
  for (const Stage stage : {Stage::kMissed, Stage::kLowest, Stage::kRest}) {
    if (stage == Stage::kLowest && !is_retry) continue;
    co_await nursery(env_, [&](Nursery& rounds) {
      for (auto& [group, own] : by_group) {
        if (own.empty() || (stage == Stage::kMissed && !directory_.is_missed(group))) continue;
        running.asked.insert(group);
        rounds.spawn(lock_in(
            group, {running.transaction.id, std::exchange(own, {}), plan.reach, plan.export_id},
            running, locked));
        if (stage == Stage::kLowest) break;
      }
      return rounds.join();
    });
    if (!locked || !*locked) break;
  }
  co_return locked;
}

Task<> Coordinator::lock_in(GroupId group, LockRequest request, Running& running,
                            Result<bool>& locked) {
  proto::GroupRequest call;
  call.set_lock(metadata::pack(request));
  group_.host().note_acting_for(request.transaction.term);
  const auto answer =
      co_await directory_.ask(group, std::move(call), directory_.call_timeout_for(group));
  auto told = answer ? metadata::unpack<std::optional<metadata::ReadSet>>(answer->text())
                     : fail(answer.error());
  if (!told) {
    // The error of a group without a quorum takes precedence over that of a slow group.
    if (told.error().is(Code::kPrecondition))
      locked = fail(told.error().as(Code::kUnavailable));
    else if (locked || directory_.is_missed(group))
      locked = fail(directory_.no_answer_error(group, told.error()));
    co_return;
  }
  auto& all = running.transaction.read_sets;
  const auto of_other_lock = [&](const metadata::ReadSet& earlier) {
    return earlier.slots.group() == group && earlier.since != (*told)->since;
  };
  if (!*told || std::ranges::any_of(all, of_other_lock)) {
    if (locked) locked = false;
    co_return;
  }
  directory_.learn((*told)->slots);
  all.push_back(**std::move(told));
}

Task<> Coordinator::unlock(GroupId group, TransactionId transaction) {
  // If this request is lost, the participant asks for the decision.
  (void)co_await directory_.ask(group, step_request(metadata::UnlockRows{transaction}),
                                kParticipantLimit);
}

// Conflicting transactions both give up, and a random backoff lets one of them retry first. Returns
// false when the time for retries is over.
Task<bool> Coordinator::pause(Instant begun, int tries) {
  if (env_.now() - begun > group_.host().stretched(kConflictsPatience, round_trips::kTransaction))
    co_return false;
  const Backoff backoff(group_.host().stretched(2ms, 1),
                        group_.host().stretched(128ms, round_trips::kCommit));
  const auto most = static_cast<uint64_t>(backoff.after(tries).count());
  co_await env_.sleep(Duration(env_.random().below(most)));
  co_return true;
}

// --- Reads, below kLocalGroupsVersion ---

Task<Result<void>> Coordinator::lock_for_reading(Plan plan, std::vector<GroupId>* participants) {
  plan.only_reads = true;
  const Instant begun = env_.now();
  for (int tries = 0;; ++tries) {
    {
      Running running(*this, {});
      CO_TRY(done, co_await lock_all(running, plan));
      if (done && participants != nullptr)
        participants->assign(running.asked.begin(), running.asked.end());
      if (done) co_return Result<void>();
    }
    if (!co_await pause(begun, tries))
      co_return fail(directory_.locked_out(group_.state().tables()));
  }
}

Task<Result<void>> Coordinator::read(Read read, size_t rows) {
  const auto attempt = [this, read = std::move(read)](const Transaction& transaction) {
    return metadata::read_jointly(group_.state().tables(), transaction.read_sets, read);
  };
  return lock_for_reading({attempt, first_reach(rows, directory_.groups().size())}, nullptr);
}

Task<Result<std::vector<GroupId>>> Coordinator::freeze(uint64_t export_id,
                                                       std::function<void(uint64_t)> frozen) {
  const auto attempt = [&](const Transaction& transaction) -> std::optional<Conflict> {
    const metadata::Tables& tables = group_.state().tables();
    std::vector<metadata::SlotRange> unknown;
    metadata::RowSources(tables, transaction.read_sets).participants_overlapping({}, unknown);
    Conflict conflict;
    for (const metadata::SlotRange& slots : unknown)
      conflict.wants.push_back({slots, WantedLock::Kind::kAll});
    conflict.locked = unknown.empty() &&
                      std::ranges::any_of(tables.local().groups().locks(), [](const auto& lock) {
                        return !lock.second.claim.exclusive.empty();
                      });
    if (conflict.locked || !unknown.empty()) return conflict;
    uint64_t clock = tables.settings().trash_clock;
    for (const metadata::ReadSet& told : transaction.read_sets) clock = std::min(clock, told.clock);
    frozen(clock);
    return std::nullopt;
  };
  std::vector<GroupId> participants;
  CO_TRY_VOID(co_await lock_for_reading({attempt, {}, export_id}, &participants));
  co_return participants;
}

// --- Commands ---

Task<Result<Committed>> Coordinator::execute(Authorise authorise, LogIndex tried_at) {
  Decision decision;
  const auto attempt = [&](const Transaction& transaction) {
    Result<metadata::Command>& command = decision.command;
    decision.read_sets.clear();
    auto conflict = metadata::read_jointly(group_.state().tables(), transaction.read_sets,
                                           [&](const metadata::StateMachine& view) {
                                             command = authorise(view);
                                             if (command && !shares_work(group_.state().tables()))
                                               hold_growth(view, command->operation);
                                           });
    if (conflict || !command) return conflict;
    // An earlier copy of the request may have been decided meanwhile. Its entry gives the answer.
    if (group_.state().tables().local().result(command->client, command->request)) return conflict;
    command->wall = group_.time();
    return metadata::dry_run_command(group_.state(), *command, transaction, &decision.read_sets);
  };
  RetryQueue::Place place(retries_);
  Plan plan{
      .attempt = attempt, .reach = {.rows = kStepEntriesMax, .blocks = true}, .place = &place};
  const Instant begun = env_.now();
  for (int tries = 0;; ++tries) {
    // Wait out any hold on all commands. RenewLease names no path, so only such a hold blocks it.
    if (auto readers = group_.holds().readers_blocking(metadata::RenewLease{}); !readers.empty())
      co_await group_.holds().wait_for(std::move(readers));
    CO_TRY(committed, co_await try_command(plan, decision, tried_at));
    if (committed) co_return *std::move(committed);
    place.join(plan.wants);
    const Instant end =
        begun + group_.host().stretched(kConflictsPatience, round_trips::kTransaction);
    if (!co_await pause(begun, tries) || !co_await place.wait_for_turn(end))
      co_return fail(directory_.locked_out(group_.state().tables()));
  }
}

Task<Result<std::optional<Committed>>> Coordinator::try_command(Plan& plan, Decision& decision,
                                                                LogIndex tried_at) {
  Running running(*this, tried_at);
  CO_TRY(locked, co_await lock_all(running, plan));
  if (!locked) co_return std::nullopt;
  Result<metadata::Command>& command = decision.command;
  if (!command) co_return fail(command.error());
  const TransactionId id = running.transaction.id;
  command->transaction = metadata::pack(Transaction{id, tried_at, std::move(decision.read_sets)});
  std::string entry = proto::encode_command(*command);
  if (entry.size() > limits::kProposalBytesMax)
    co_return fail(Code::kTooLarge,
                   "{} needs too many rows of other metadata groups at once; do it in parts",
                   metadata::operation_name(command->operation));

  // No participant may be unlocked until the entry is known to have committed or failed.
  std::set<GroupId> asked = std::exchange(running.asked, {});
  CO_TRY(committed, co_await group_.host().propose(Buffer::take(std::move(entry))));
  const auto decided = group_.state().tables().local().decision(id);
  if (decided)
    for (const metadata::CommittedWrites& outcome : decided->outcomes) asked.erase(outcome.group);
  running.asked = std::move(asked);
  if (const auto why = unfinished_in(committed); why && why->unread.empty() && why->leased.empty())
    co_return std::nullopt;
  if (decided) co_await install(id);
  co_return committed;
}

Task<> Coordinator::install(TransactionId transaction) {
  auto decision = group_.state().tables().local().decision(transaction);
  if (!decision || !installing_.insert(transaction).second) co_return;
  bool all = true;
  co_await nursery(env_, [&](Nursery& outcomes) {
    for (metadata::CommittedWrites& outcome : decision->outcomes)
      outcomes.spawn(install_in(transaction, std::move(outcome), all));
    return outcomes.join();
  });
  if (all && children_ != nullptr)
    children_->spawn(forget(transaction));
  else
    installing_.erase(transaction);
}

Task<> Coordinator::install_in(TransactionId transaction, metadata::CommittedWrites outcome,
                               bool& all) {
  while (group_.state().tables().local().snapshots().any() && env_.buggify(kOutcomeHeldUp))
    co_await env_.sleep(kHoldUpStep);
  const GroupId group = outcome.group;
  const auto done =
      co_await directory_.ask(group,
                              step_request(metadata::step_to_install(
                                  group_.state().tables(), transaction, std::move(outcome))),
                              kParticipantLimit);
  all = all && done.has_value();
  if (!done && done.error().is(Code::kCorrupt) && refused_.insert(transaction).second)
    env_.log().error("{}; the groups disagree now, see: dogfs status", done.error());
}

Task<> Coordinator::forget(TransactionId transaction) {
  if (const auto current = group_.current())
    (void)co_await current->propose(metadata::as_operation(metadata::ForgetDecision{transaction}));
  installing_.erase(transaction);
}

// After the barrier, every entry of an earlier term is applied or will never be.
Task<Result<bool>> Coordinator::may_unlock(DecisionQuestion question) {
  if (running_.contains(question.transaction)) co_return false;
  CO_TRY(current, co_await group_.read_barrier());
  const auto decision = current.tables().local().decision(question.transaction);
  co_return !decision || std::ranges::count(decision->outcomes, question.participant,
                                            &metadata::CommittedWrites::group) == 0;
}

struct Coordinator::Finishing {
  explicit Finishing(Env& env) : done(env) {}
  Event done;
  Result<Committed> outcome = fail(Code::kUnknown, "the server stops");
};

// Runs the transaction in its own task, since the caller may be cancelled at its deadline.
Task<Result<Committed>> Coordinator::finish_for_leader(metadata::Command command, Committed tried,
                                                       MetadataGroup::Premise premise) {
  if (children_ == nullptr) co_return fail(directory_.locked_out(group_.state().tables()));
  const auto finishing = std::make_shared<Finishing>(env_);
  children_->spawn(finish(std::move(command), tried.index, std::move(premise), finishing));
  co_await finishing->done.wait();
  co_return std::move(finishing->outcome);
}

// A step whose rows do not fit a log entry is taken in smaller steps.
Task<> Coordinator::finish(metadata::Command command, LogIndex tried_at,
                           MetadataGroup::Premise premise, std::shared_ptr<Finishing> finishing) {
  const SetAtEnd tell(finishing->done);
  Result<Committed>& done = finishing->outcome;
  uint32_t* limit = nullptr;
  if (auto* step = std::get_if<metadata::RemoveStep>(&command.operation)) limit = &step->limit;
  if (auto* step = std::get_if<metadata::MoveVersions>(&command.operation)) limit = &step->limit;
  for (uint32_t most = kStepEntriesMax;; most /= 8) {
    if (limit != nullptr) *limit = std::min(*limit, most);
    const auto as_it_is = [&](const metadata::StateMachine& view) -> Result<metadata::Command> {
      if (premise && !premise())
        return fail(Code::kPrecondition, "{} is not due any more",
                    metadata::operation_name(command.operation));
      metadata::read_ahead(view.tables(), command.operation);
      return command;
    };
    done = co_await execute(as_it_is, tried_at);
    if (done || !done.error().is(Code::kTooLarge) || limit == nullptr || most == 1) co_return;
  }
}

}  // namespace dogfs::nodes
