#include "nodes/client/read/append_tail.h"

#include <algorithm>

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
    const bool again = !length && questions < kQuestionsMax &&
                       (length.error().is(Code::kUnavailable) || length.error().is(Code::kUnknown));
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
  if (auto* object = std::get_if<metadata::ObjectQuery>(&query); object && object->locate)
    object->locate->reading = metadata::Reading::kPlain;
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
    const auto added = co_await add_tail(parts, session, *measured, deadline - parts.env.now());
    if (!added && !added.error().is(Code::kNotFound)) co_return fail(added.error());
  }
}

Task<Result<std::pair<LogIndex, metadata::FileLocation>>> locate_with_tail(
    AppendSealer::Parts parts, Session& session, metadata::LocateQuery query, Duration limit) {
  const Instant deadline = parts.env.now() + limit;
  AppendSealer sealer(parts);
  if (query.reading == metadata::Reading::kUnaware) query.reading = metadata::Reading::kStored;
  query.knows_pieces = true;
  for (;;) {
    CO_TRY(located, co_await session.query_for<metadata::FileLocation>(query));
    metadata::FileLocation& location = located.value;
    const bool open = !location.blocks.empty() && location.blocks.back().open_end();
    if (!open) co_return std::pair(located.position, std::move(location));
    metadata::LocatedBlock& tail = location.blocks.back();
    if (tail.state == metadata::LocatedState::kAppending) {
      if (const auto length = co_await open_length(parts, location.file, tail)) {
        tail.length = tail.block_length = *length;
        location.length += *length;
        co_return std::pair(located.position, std::move(location));
      }
    }
    CO_TRY_VOID(
        co_await sealer.close(UnsealedBlock::of(location.file, tail), deadline - parts.env.now()));
  }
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
