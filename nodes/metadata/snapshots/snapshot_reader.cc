#include "nodes/metadata/snapshots/snapshot_reader.h"

#include <cstdint>
#include <map>
#include <variant>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/partial_answer_merge.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/snapshots/changes.h"
#include "core/namespace/store/tables.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

// The time limit of a snapshot read. By then the client has given up.
constexpr Duration kSnapshotReadLimit = waits::kOperation;
constexpr Duration kRestOfSnapshotRead = std::chrono::microseconds(100);
// Limits redirects: a group that lacks a snapshot's parent directories would redirect back.
constexpr uint32_t kSnapshotReferralsMax = 2;

}  // namespace

Task<Result<void>> SnapshotReader::read(Read read) {
  metadata::FetchedRows fetched;
  bool may_start_again = true;
  for (const Instant end = env_.now() + kSnapshotReadLimit; env_.now() < end; ++fetched.rounds) {
    metadata::SnapshotSource source(group_.state().tables(), fetched);
    if (auto done = read(source); !done) {
      // A move may have outdated a fetched row of a file.
      if (fetched.rounds == 0 || !std::exchange(may_start_again, false)) co_return done;
      fetched = {};
      continue;
    }
    if (source.wants().empty() && source.wanted_spans().empty()) co_return Result<void>();
    if (!source.wanted_spans().empty())
      CO_TRY_VOID(co_await fetch_span_parents(source.wanted_spans(), fetched));
    CO_TRY_VOID(co_await fetch(std::move(source.wants()), fetched));
  }
  co_return fail(Code::kUnavailable,
                 "the read of the snapshot needs too many rows; try again with a smaller page");
}

Task<Result<void>> SnapshotReader::fetch_span_parents(
    std::set<metadata::FetchedRows::SpanInSnapshots> wanted, metadata::FetchedRows& fetched) {
  proto::SnapshotUsersRequest request;
  for (const auto& [span, complete] : wanted) request.spans.push_back(span);
  CO_TRY(reply, co_await calls_.ask_for_users(std::move(request)));
  for (auto span = wanted.begin(); metadata::SpanParents & parents : reply.spans)
    fetched.span_parents[*span++] = std::move(parents.rows);
  co_return Result<void>();
}

Task<Result<void>> SnapshotReader::fetch(std::vector<metadata::SnapshotRowRequest> wants,
                                         metadata::FetchedRows& fetched) {
  std::map<GroupId, snapshot_call::Rows> by_group;
  for (const metadata::SnapshotRowRequest& want : wants)
    for (const GroupId group : calls_.directory().groups_overlapping(want.slots))
      by_group[group].wants.push_back(want);
  while (!by_group.empty()) {
    const bool is_own = by_group.contains(group_.id());
    if (is_own) co_await env_.sleep(kRestOfSnapshotRead);
    std::vector<SnapshotCalls::Call> calls;
    calls.reserve(by_group.size());
    for (auto& [group, rows] : std::exchange(by_group, {}))
      calls.push_back({group, std::move(rows)});
    CO_TRY(replies, co_await calls_.ask_each(std::move(calls)));
    for (snapshot_call::Reply& reply : replies) {
      if (!reply.rows)
        co_return fail(Code::kCorrupt, "metadata group {} sent no rows", reply.slots.group());
      if (!reply.rows->left.empty()) by_group[reply.slots.group()].wants.swap(reply.rows->left);
      CO_TRY_VOID(fetched.add(*std::move(reply.rows)));
    }
  }
  co_return Result<void>();
}

metadata::QueryResponse SnapshotReader::answer_on(metadata::SnapshotView& view,
                                                  const rpc::Peer& peer,
                                                  const metadata::Question& question) {
  if (std::holds_alternative<metadata::UseQuery>(question.query))
    return fail(Code::kInvalid, "a snapshot keeps no sums; list its directories instead");
  const auto* changes = std::get_if<metadata::SnapshotChangesQuery>(&question.query);
  if (changes == nullptr) return answerer_(view.machine(), peer, question, {});
  return answerer_(view.machine(), peer, question, [&]() -> metadata::QueryResponse {
    if (question.asker) return fail(Code::kDenied, "only administrators may ask for all changes");
    return metadata::page_of_changes(view, *changes, group_.budget());
  });
}

Task<metadata::QueryResponse> SnapshotReader::answer(rpc::Peer peer, metadata::Question question) {
  if (metadata::is_snapshot_gone(root_.state().tables(), question.snapshot))
    co_return fail(metadata::no_such_snapshot(question.snapshot));
  bool may_refer = question.route && question.route->referrals < kSnapshotReferralsMax &&
                   !std::holds_alternative<metadata::SnapshotChangesQuery>(question.query);
  metadata::QueryResponse response;
  std::optional<metadata::QueryFanOut> spread;
  const auto run = [&](metadata::SnapshotView& view) {
    auto conflict = metadata::catch_conflict([&] {
      spread = view.focus(question.query);
      if (!spread) response = answer_on(view, peer, question);
    });
    if (!conflict) return;
    const auto better =
        std::exchange(may_refer, false) ? view.better_group_for_query() : std::nullopt;
    if (!better) metadata::throw_conflict(*std::move(conflict));
    view.source().wants().clear();
    response = metadata::Referral{*better};
  };
  CO_TRY_VOID(co_await read([&](metadata::SnapshotSource& source) {
    return metadata::SnapshotView::run(source, question.snapshot, run);
  }));
  if (!spread) co_return response;
  co_return co_await gather(PartialAnswerCaller::of(peer), std::move(question), spread->slots);
}

Task<metadata::QueryResponse> SnapshotReader::gather(PartialAnswerCaller caller,
                                                     metadata::Question question,
                                                     metadata::SlotRange slots) {
  const std::vector<GroupId> groups = calls_.directory().groups_overlapping(slots);
  metadata::PartialAnswerMerge merge(question.query, groups.size());
  for (auto asks = merge.next(); !asks.empty(); asks = merge.next()) {
    std::vector<SnapshotCalls::Call> calls;
    calls.reserve(asks.size());
    for (const metadata::PartialAnswerMerge::SourceRequest& ask : asks) {
      const metadata::Question part{ask.query, question.asker, {}, question.snapshot};
      calls.push_back({groups[ask.source],
                       PartialAnswerRequest{proto::encode_query(part), caller, ask.portion}});
    }
    CO_TRY(replies, co_await calls_.ask_each(std::move(calls)));
    // Start again if an answer revealed a split, because the new group was not asked.
    if (groups != calls_.directory().groups_overlapping(slots))
      co_return co_await gather(std::move(caller), std::move(question), slots);
    for (size_t i = 0; i < asks.size(); ++i) {
      CO_TRY(answer, proto::decode_answer(replies[i].answer));
      merge.add(asks[i].source, {std::move(answer), std::move(replies[i].notes)});
    }
  }
  co_return std::move(merge).finish();
}

Task<Result<snapshot_call::Reply>> SnapshotReader::share(PartialAnswerRequest wanted) {
  CO_TRY(question, proto::decode_query(wanted.question));
  CO_TRY(peer, wanted.caller.peer());
  const auto* keys = std::get_if<metadata::ObjectsQuery>(&question.query);
  snapshot_call::Reply reply;
  const auto run = [&](metadata::SnapshotView& view) {
    const bool is_spread = view.focus(question.query).has_value();
    const auto list_keys = [&] {
      metadata::PartialAnswer share = view.share_of_keys(*keys, wanted.portion);
      reply.notes = std::move(share.notes);
      return std::move(share.answer);
    };
    const AnswerOverride instead =
        keys != nullptr && !question.asker ? list_keys : AnswerOverride();
    reply.answer = proto::encode_answer(
        is_spread
            ? answerer_(view.machine(), peer, question, instead)
            : fail(Code::kUnavailable, "the directory of the listing has changed; try again"));
  };
  CO_TRY_VOID(co_await read([&](metadata::SnapshotSource& source) {
    reply.slots = source.own().local().slots();
    return metadata::SnapshotView::run(source, question.snapshot, run);
  }));
  co_return reply;
}

}  // namespace dogfs::nodes
