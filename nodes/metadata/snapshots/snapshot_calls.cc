#include "nodes/metadata/snapshots/snapshot_calls.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "core/env/nursery.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/metadata.pb.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {

Task<Result<SnapshotCalls::Reply>> SnapshotCalls::ask(GroupId group, Request request) {
  Result<Reply> reply;
  if (group == group_.id() && group_.leading()) {
    reply = co_await own_(std::move(request));
  } else {
    proto::GroupRequest call;
    call.set_tree_snapshots(metadata::pack(request));
    auto answer =
        co_await directory_.ask(group, std::move(call), directory_.call_timeout_for(group));
    if (!answer && !answer.error().is(Code::kNotFound))
      co_return fail(directory_.no_answer_error(group, answer.error()));
    reply = answer ? metadata::unpack<Reply>(answer->text()) : fail(answer.error());
  }
  if (reply && reply->slots.group() != group)
    co_return fail(Code::kUnavailable, "metadata group {} is not ready; try again", group);
  if (reply) directory_.learn(reply->slots);
  co_return reply;
}

Task<> SnapshotCalls::make(Call call, Result<Reply>& reply) {
  reply = co_await ask(call.group, std::move(call.request));
}

Task<Result<std::vector<SnapshotCalls::Reply>>> SnapshotCalls::ask_each(std::vector<Call> calls) {
  std::vector<Result<Reply>> outcomes(calls.size());
  co_await nursery(env_, [&](Nursery& round) {
    for (size_t i = 0; i < calls.size(); ++i) round.spawn(make(std::move(calls[i]), outcomes[i]));
    return round.join();
  });
  std::vector<Reply> replies;
  replies.reserve(outcomes.size());
  for (Result<Reply>& outcome : outcomes) {
    if (!outcome) co_return fail(std::move(outcome).error());
    replies.push_back(*std::move(outcome));
  }
  co_return replies;
}

Task<Result<std::vector<SnapshotCalls::Reply>>> SnapshotCalls::ask_all(Request request) {
  std::map<GroupId, Reply> heard;
  std::vector<Reply> replies;
  for (GroupId next = kRootGroup; next.value < metadata::kSlots;) {
    if (const auto known = heard.find(next); known != heard.end()) {
      next = GroupId(uint32_t{known->second.slots.last} + 1);
      replies.push_back(std::move(known->second));
      continue;
    }
    std::vector<Call> calls;
    for (const GroupId group : directory_.groups())
      if (group >= next && !heard.contains(group)) calls.push_back({group, request});
    CO_TRY(round, co_await ask_each(std::move(calls)));
    for (Reply& reply : round) {
      const GroupId group = reply.slots.group();
      heard[group] = std::move(reply);
    }
  }
  co_return replies;
}

Task<Result<proto::SnapshotUsersReply>> SnapshotCalls::ask_for_users(
    proto::SnapshotUsersRequest request) {
  CO_TRY(replies, co_await ask_all(proto::to_wire(request)));
  proto::SnapshotUsersReply all;
  all.blocks.resize(request.blocks.size());
  all.spans.resize(request.spans.size());
  for (const Reply& reply : replies) {
    proto::SnapshotUsersReply part;
    CO_TRY_VOID(proto::from_wire(reply.answer, part));
    all.blocks.resize(std::min(all.blocks.size(), part.blocks.size()));
    all.spans.resize(std::min(all.spans.size(), part.spans.size()));
    for (size_t i = 0; i < all.blocks.size(); ++i) {
      std::ranges::copy(part.blocks[i].ranges, std::back_inserter(all.blocks[i].ranges));
      all.blocks[i].is_demanded |= part.blocks[i].is_demanded;
    }
    for (size_t i = 0; i < all.spans.size(); ++i)
      std::ranges::copy(part.spans[i].rows, std::back_inserter(all.spans[i].rows));
  }
  co_return all;
}

}  // namespace dogfs::nodes
