#include "nodes/client/read/append_tail.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/namespace/api/objects/labels.h"
#include "core/proto/append.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/transport/append_replica.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLengthLimit = waits::kOpinion;
constexpr Duration kLengthPause = 100ms;
constexpr int kQuestionsMax = 3;
// A seal that has failed for so long is followed by a look at the states of the servers.
constexpr Duration kSealTurn = waits::kCommit;

bool ends_within(uint64_t offset, uint64_t length, uint64_t end) {
  return length > 0 && offset < end && length <= end - offset;
}

// Whether too few replicas are left for a seal, without the servers that are dead, or else not
// live.
bool lacks_seal_quorum(const metadata::LocatedBlock& tail, bool only_dead) {
  using enum placement::NodeState;
  const auto left = std::ranges::count_if(tail.shards, [&](const metadata::LocatedShard& shard) {
    return only_dead ? shard.state != kDead && shard.state != kGone : shard.state == kLive;
  });
  return std::cmp_less(left, metadata::append_seal_quorum(tail.shards.size()));
}

Error tail_out_of_reach(const metadata::LocatedBlock& tail) {
  return {Code::kUnavailable, fmt::format("append block {} is not sealed, and most of its chunk "
                                          "servers are down; start them to read beyond byte {}",
                                          tail.block, tail.file_offset)};
}

ReachableBytes without_tail(ReachableBytes found, std::optional<Error> why = {}) {
  found.location.blocks.pop_back();
  found.unknown_end = std::move(why);
  return found;
}

Task<Result<uint64_t>> ask_length(rpc::Client& rpc, metadata::FileHandle file,
                                  metadata::LocatedBlock block) {
  if (block.shards.empty()) co_return fail(Code::kCorrupt, "an open block without replicas");
  const metadata::LocatedShard& primary = block.shards.front();
  const auto address = Address::parse(primary.address);
  if (!address) co_return fail(Code::kUnavailable, "\"{}\" is not an address", primary.address);
  proto::AppendLengthRequest request;
  *request.mutable_primary() =
      append_replica(block.block, block.generation, primary.index, primary.node);
  request.set_home(file.home.value);
  request.set_file(file.file.value);
  request.set_epoch(block.epoch.value);
  request.set_capability(primary.capability);
  CO_TRY(reply, co_await rpc.call<proto::AppendLengthReply>(*address, rpc::Method::kAppendLength,
                                                            std::move(request), kLengthLimit));
  co_return reply.message.length();
}

// A primary that only did not answer may do so at the next question; one that says that the block
// is not open there never will say anything else.
Task<Result<uint64_t>> open_length(AppendSealer::Parts parts, metadata::FileHandle file,
                                   metadata::LocatedBlock block) {
  for (int questions = 1;; ++questions) {
    auto length = co_await ask_length(parts.rpc, file, block);
    const bool again = !length && questions < kQuestionsMax && is_transient(length.error());
    if (!again) co_return length;
    co_await parts.env.sleep(kLengthPause);
  }
}

Task<Result<void>> add_tail(AppendSealer::Parts parts, Session& session,
                            metadata::ObjectVersion& object, Duration limit) {
  CO_TRY(end, co_await locate_with_tail(
                  parts, session,
                  {.path = {}, .file = object.file, .offset = UINT64_MAX, .length = 0}, limit));
  object.length = end.second.length;
  object.etag = metadata::etag_at_length(std::move(object.etag), object.length);
  co_return Result<void>();
}

// False: an object went meanwhile. An object whose end is lost is listed without it.
Task<Result<bool>> add_tails(AppendSealer::Parts parts, Session& session,
                             metadata::KeyListing& page, Instant deadline) {
  for (metadata::ObjectVersion& object : page.objects) {
    if (!object.appending) continue;
    if (parts.env.now() >= deadline)
      co_return fail(Code::kUnavailable, "objects that are appended to keep changing; try again");
    const auto added = co_await add_tail(parts, session, object, deadline - parts.env.now());
    if (added || added.error().is(Code::kCorrupt)) continue;
    if (added.error().is(Code::kNotFound)) co_return false;
    co_return fail(added.error());
  }
  co_return true;
}

// The lengths belong to the page if it is the same before and after they were asked. A page that
// others keep changing is given with lengths that are a little newer.
Task<Result<metadata::Answer>> page_with_tails(AppendSealer::Parts parts, Session& session,
                                               metadata::Query query, metadata::KeyListing page,
                                               Instant deadline) {
  for (int round = 1; std::ranges::any_of(page.objects, &metadata::ObjectVersion::appending);
       ++round) {
    metadata::KeyListing measured = page;
    CO_TRY(whole, co_await add_tails(parts, session, measured, deadline));
    if (whole && round > kQuestionsMax) co_return measured;
    CO_TRY(again, co_await session.query_for<metadata::KeyListing>(query));
    if (whole && again.value == page) co_return measured;
    page = std::move(again.value);
  }
  co_return page;
}

}  // namespace

Task<Result<metadata::Answer>> query_with_tails(AppendSealer::Parts parts, Session& session,
                                                metadata::Query query, Duration limit) {
  const Instant deadline = parts.env.now() + limit;
  std::optional<metadata::ObjectVersion> measured;
  auto* asked = std::get_if<metadata::ObjectQuery>(&query);
  if (asked != nullptr && asked->locate) asked->locate->reading = metadata::Reading::kPlain;
  for (;;) {
    CO_TRY(answer, co_await session.query(query));
    if (auto* listing = std::get_if<metadata::KeyListing>(&answer.value))
      co_return co_await page_with_tails(parts, session, query, std::move(*listing), deadline);
    auto* found = std::get_if<metadata::ObjectFound>(&answer.value);
    if (found == nullptr || !found->object || !found->object->appending)
      co_return std::move(answer.value);
    // The length belongs to this version if the file was the same before and after it was asked.
    if (measured && measured->file_version() == found->object->file_version())
      co_return metadata::ObjectFound{.object = std::move(measured)};
    if (parts.env.now() >= deadline)
      co_return fail(Code::kUnavailable, "the object keeps changing; try again");
    measured = std::move(found->object);
    if (asked != nullptr && asked->locate &&
        co_await is_before_unknown_end(parts, session, measured->file, measured->length,
                                       *asked->locate)) {
      measured->etag.clear();
      co_return metadata::ObjectFound{.object = std::move(measured)};
    }
    const auto added = co_await add_tail(parts, session, *measured, deadline - parts.env.now());
    if (!added && !added.error().is(Code::kNotFound)) co_return fail(added.error());
  }
}

Task<Result<ReachableBytes>> locate_reachable(AppendSealer::Parts parts, Session& session,
                                              metadata::LocateQuery query, Duration limit,
                                              TailWait wait) {
  const Instant deadline = parts.env.now() + limit;
  const bool watches_servers = wait == TailWait::kWhileServersLive;
  const uint64_t needed_bytes = wait == TailWait::kOnlyIfFirst ? 1 : query.length;
  AppendSealer sealer(parts);
  if (query.reading == metadata::Reading::kUnaware) query.reading = metadata::Reading::kStored;
  query.knows_pieces = true;
  for (std::optional<Error> last_failure;;) {
    CO_TRY(located, co_await session.query_for<metadata::FileLocation>(query));
    ReachableBytes found{located.position, std::move(located.value)};
    metadata::FileLocation& location = found.location;
    if (location.blocks.empty() || !location.blocks.back().open_end()) co_return found;
    metadata::LocatedBlock& tail = location.blocks.back();
    if (ends_within(query.offset, needed_bytes, tail.file_offset))
      co_return without_tail(std::move(found));
    if (tail.state == metadata::LocatedState::kAppending) {
      if (const auto length = co_await open_length(parts, location.file, tail)) {
        tail.length = tail.block_length = *length;
        location.length += *length;
        co_return found;
      }
    }
    if (watches_servers && lacks_seal_quorum(tail, !last_failure)) {
      Error why = tail_out_of_reach(tail);
      co_return without_tail(std::move(found), std::move(why));
    }
    if (last_failure) co_return fail(*last_failure);
    const Duration left = deadline - parts.env.now();
    const Duration turn = watches_servers ? std::min(left, kSealTurn) : left;
    const auto closed = co_await sealer.close(UnsealedBlock::of(location.file, tail), turn);
    if (closed) continue;
    if (!watches_servers || closed.error().is(Code::kCorrupt))
      co_return without_tail(std::move(found), closed.error());
    if (turn == left) last_failure = closed.error();
  }
}

Task<Result<std::pair<LogIndex, metadata::FileLocation>>> locate_with_tail(
    AppendSealer::Parts parts, Session& session, metadata::LocateQuery query, Duration limit) {
  CO_TRY(found,
         co_await locate_reachable(parts, session, std::move(query), limit, TailWait::kWholeLimit));
  if (found.unknown_end) co_return fail(*std::move(found.unknown_end));
  co_return std::pair(found.position, std::move(found.location));
}

Task<bool> is_before_unknown_end(AppendSealer::Parts parts, Session& session,
                                 metadata::FileHandle file, uint64_t sealed_bytes,
                                 metadata::WantedBytes wanted) {
  if (wanted.at_end || !ends_within(wanted.offset, wanted.length, sealed_bytes)) co_return false;
  const metadata::LocateQuery end{.file = file, .offset = UINT64_MAX, .length = 0};
  const auto found =
      co_await locate_reachable(parts, session, end, waits::kCommit, TailWait::kWhileServersLive);
  co_return found && found->unknown_end;
}

Task<Result<void>> close_tail(AppendSealer::Parts parts, Session& session,
                              metadata::LocateQuery file, Duration limit) {
  file.offset = UINT64_MAX;
  file.length = 0;
  file.reading = metadata::Reading::kStored;
  file.knows_pieces = true;
  const Instant deadline = parts.env.now() + limit;
  AppendSealer sealer(parts);
  for (;;) {
    CO_TRY(located, co_await session.query_for<metadata::FileLocation>(file));
    const metadata::FileLocation& location = located.value;
    if (location.blocks.empty() || !location.blocks.back().open_end()) co_return Result<void>();
    CO_TRY(sealed, co_await sealer.close(UnsealedBlock::of(location.file, location.blocks.back()),
                                         deadline - parts.env.now()));
    if (sealed) co_return Result<void>();
  }
}

}  // namespace dogfs::nodes
