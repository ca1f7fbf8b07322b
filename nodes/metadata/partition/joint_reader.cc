#include "nodes/metadata/partition/joint_reader.h"

#include <algorithm>

#include "core/namespace/execution.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/partition/own_view.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/partition/rounds.h"

namespace dogfs::nodes {
namespace {

// The path prefix of all names or keys of a listing.
std::string directory_of(const metadata::Query& query) {
  const auto below = [](const std::string& path) { return path == "/" ? path : path + "/"; };
  if (const auto* list = std::get_if<metadata::ListQuery>(&query)) return below(list->path);
  if (const auto* use = std::get_if<metadata::UseQuery>(&query)) return below(use->path);
  if (const auto* keys = std::get_if<metadata::ObjectsQuery>(&query))
    return "/" + keys->bucket.name + "/";
  return "/" + std::get<metadata::UploadsQuery>(query).bucket.name + "/";
}

// The paths whose writers a query may delay. A usage sum has no start key, so its range is known.
HeldPaths paths_read_by(const metadata::Query& query) {
  const std::string directory = directory_of(query);
  const auto of_range = [&](const metadata::KeyRange& range) -> HeldPaths {
    return {directory + range.prefix, directory + range.after};
  };
  if (const auto* list = std::get_if<metadata::ListQuery>(&query))
    return {directory, directory + list->after};
  if (const auto* keys = std::get_if<metadata::ObjectsQuery>(&query)) return of_range(keys->range);
  if (const auto* uploads = std::get_if<metadata::UploadsQuery>(&query))
    return of_range(uploads->range);
  return {directory};
}

}  // namespace

struct JointReader::GatherState {
  PartialAnswerCaller caller;
  metadata::Question question;
  // These members describe the current attempt.
  metadata::QueryFanOut spread = {};
  std::vector<GroupId> groups;
  std::optional<metadata::QueryResponse> answer;
};

Task<> JointReader::run(Nursery& children) {
  struct ExitGuard {
    Nursery*& children;
    ~ExitGuard() { children = nullptr; }
  } const leave{children_ = &children};
  Event never(parts_.env);
  co_await never.wait();
}

// --- Listings and sums ---

Task<Result<std::optional<metadata::QueryResponse>>> JointReader::gather(
    rpc::Peer peer, metadata::Question question, bool stale) {
  if (!metadata::may_spread(question.query)) co_return std::nullopt;
  ReadAttempts attempts(parts_, next_id(), paths_read_by(question.query), stale);
  GatherState gathering{.caller = PartialAnswerCaller::of(peer), .question = std::move(question)};
  CO_TRY_VOID(co_await attempts.repeat([&] { return try_gather(attempts, gathering); }));
  co_return std::move(gathering.answer);
}

Task<Result<bool>> JointReader::try_gather(ReadAttempts& attempts, GatherState& gathering) {
  const metadata::Query& query = gathering.question.query;
  std::optional<metadata::QueryFanOut> spread;
  const auto find_spread = [&] {
    spread = metadata::fan_out_of(parts_.group.state().tables(), query);
  };
  gathering.answer.reset();
  auto conflict = metadata::read_in_single_group(parts_.group.state().tables(), find_spread,
                                                 attempts.unchecked());
  if (conflict && conflict->locked) co_return co_await attempts.handle_conflict(*conflict);
  if (!spread) co_return true;
  parts_.directory.learn(parts_.group.state().tables().local().slots());
  gathering.spread = *spread;
  gathering.groups = parts_.directory.groups_overlapping(spread->slots);

  metadata::PartialAnswerMerge merge(query, gathering.groups.size());
  for (auto asks = merge.next(); !asks.empty(); asks = merge.next()) {
    CO_TRY(steady, co_await gather_round(attempts, gathering, merge, std::move(asks)));
    if (!steady) co_return false;
  }
  // This group's partial answer included a read barrier. Check that the directory was unchanged.
  conflict = metadata::read_local_rows(parts_.group.state().tables(), attempts.local_read_point(),
                                       find_spread);
  if (conflict) co_return co_await attempts.handle_conflict(*conflict);
  if (spread != gathering.spread) co_return false;
  for (size_t i = 0; attempts.is_discovery_attempt() && i < gathering.groups.size(); ++i)
    if (const auto reach = merge.last_key_read(i))
      attempts.hold_up_to(gathering.groups[i], directory_of(query) + *reach + '\xff');
  gathering.answer = std::move(merge).finish();
  co_return true;
}

Task<Result<bool>> JointReader::gather_round(
    ReadAttempts& attempts, GatherState& gathering, metadata::PartialAnswerMerge& merge,
    std::vector<metadata::PartialAnswerMerge::SourceRequest> asks) {
  std::vector<ReadAttempts::Call> calls;
  calls.reserve(asks.size());
  for (metadata::PartialAnswerMerge::SourceRequest& ask : asks) {
    const metadata::Question question{std::move(ask.query), gathering.question.asker};
    calls.push_back({gathering.groups[ask.source],
                     PartialAnswerRequest{proto::encode_query(question), gathering.caller,
                                          std::move(ask.portion)}});
  }
  CO_TRY(steady, co_await attempts.ask(calls));
  // Start again if an answer revealed a split, because the new group was not asked.
  if (!steady || gathering.groups != parts_.directory.groups_overlapping(gathering.spread.slots))
    co_return false;
  for (size_t i = 0; i < calls.size(); ++i) {
    if (!calls[i].reply.share)
      co_return fail(Code::kCorrupt, "metadata group {} sent no share of the answer",
                     calls[i].group);
    // A stale member may not know that its group has split, and answers for both halves.
    const auto includes = [&](const ReadAttempts::Call& other) {
      return other.group < calls[i].group && other.reply.slots.contains(calls[i].reply.slots);
    };
    if (attempts.unchecked() && std::ranges::any_of(calls, includes))
      merge.skip(asks[i].source);
    else
      merge.add(asks[i].source, *std::move(calls[i].reply.share));
  }
  for (const std::string& key : merge.take_cross_group_keys()) {
    metadata::PartialAnswer share;
    const auto list = [&](const metadata::StateMachine& view) {
      share = metadata::list_cross_group_key(
          view.tables(), std::get<metadata::ObjectsQuery>(gathering.question.query), key);
    };
    CO_TRY(listed, co_await try_read(attempts, list, limits::kListPageMax, false));
    if (!listed) co_return false;
    merge.add_cross_group_answer(std::move(share));
  }
  co_return true;
}

// --- Other reads ---

// File rows rarely change, so this read delays no writers at first, and all only as a last resort.
Task<Result<void>> JointReader::read(Read read, size_t rows, bool stale) {
  ReadAttempts attempts(parts_, next_id(), {.prefix = "/", .to = ""}, stale);
  co_return co_await attempts.repeat([&] { return try_read(attempts, read, rows, true); });
}

// `own_barrier`: this group still needs a read barrier, which runs along with the first fetch.
Task<Result<bool>> JointReader::try_read(ReadAttempts& attempts, Read read, size_t rows,
                                         bool own_barrier) {
  std::vector<metadata::ReadSet> read_sets;
  metadata::PrefetchLimits reach = first_reach(rows, parts_.directory.groups().size());
  for (int round = 0; round < kRoundsMax; widen_prefetch(reach, round++)) {
    parts_.directory.learn(parts_.group.state().tables().local().slots());
    const auto conflict = metadata::read_jointly(parts_.group.state().tables(), read_sets, read,
                                                 attempts.local_read_point());
    if (!conflict && !own_barrier) co_return true;
    if (conflict && conflict->wants.empty()) co_return co_await attempts.handle_conflict(*conflict);
    std::vector<ReadAttempts::Call> calls;
    if (conflict)
      for (auto& [group, wants] :
           wanted_locks_by_group(parts_.directory, parts_.group.id(), conflict->wants))
        calls.push_back({group, ReadRowsRequest{std::move(wants), reach}});
    if (std::exchange(own_barrier, false)) calls.push_back({parts_.group.id(), ReadRowsRequest{}});
    CO_TRY(steady, co_await attempts.ask(calls));
    if (!steady) co_return false;
    for (ReadAttempts::Call& call : calls)
      if (call.group != parts_.group.id() && call.reply.rows)
        read_sets.push_back(*std::move(call.reply.rows));
  }
  co_return fail(too_many_rounds());
}

// --- Exports ---

Task<Result<FrozenGroups>> JointReader::freeze() {
  ReadAttempts attempts(parts_, next_id(), {}, false);
  FrozenGroups frozen;
  CO_TRY_VOID(co_await attempts.repeat([&] { return try_freeze(attempts, frozen); }));
  co_return frozen;
}

// Each attempt has its own id. A former leader may still keep the state of an earlier attempt, and
// would give it out when it leads again.
Task<Result<bool>> JointReader::try_freeze(ReadAttempts& attempts, FrozenGroups& frozen) {
  const FreezeRequest wanted{parts_.env.random().next() | 1, frozen.export_id};
  frozen = {wanted.export_id, parts_.directory.groups(), UINT64_MAX};
  std::vector<ReadAttempts::Call> calls;
  calls.reserve(frozen.groups.size());
  for (const GroupId group : frozen.groups) calls.push_back({group, wanted});
  CO_TRY(steady, co_await attempts.ask(calls));
  for (const ReadAttempts::Call& call : calls)
    frozen.earliest_clock = std::min(frozen.earliest_clock, call.reply.clock);
  co_return steady&& frozen.groups == parts_.directory.groups();
}

}  // namespace dogfs::nodes
