#include "nodes/transport/remote_rebuild.h"

#include <algorithm>
#include <deque>
#include <list>

#include "core/base/limits.h"
#include "core/env/env.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "nodes/capability/places.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/server_name.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRoundPause = 200ms;

// The remote rebuild of one range that is short enough for one answer.
class RemoteRebuild {
 public:
  RemoteRebuild(const BlockReader::Parts& parts, const metadata::LocatedBlock& block,
                proto::BlockRebuildRequest request, const PartRead& read)
      : parts_(parts),
        block_(block),
        request_(std::move(request)),
        deadline_(read.deadline),
        renewable_(read.renewable),
        changed_(parts.env),
        failure_{Code::kUnavailable,
                 fmt::format("block {} cannot be read now: none of its servers rebuilds it in time",
                             block.block)} {}

  Task<Result<BlockBytes>> run() {
    choose_servers();
    for (;;) {
      if (auto outcome = collect()) co_return *std::move(outcome);
      const Instant until = follow_progress();
      if (parts_.env.now() >= until) co_return fail(failure_);
      const bool due = asked_.empty() || parts_.env.now() >= next_due_;
      if (due && !unasked_.empty() && parts_.env.now() < deadline_) {
        ask_next();
      } else if (due && denial_) {
        co_return fail(*denial_);
      } else if (asked_.empty()) {
        co_await parts_.env.sleep(kRoundPause);
        choose_servers();
      } else {
        co_await changed_.wait_until(due ? until : std::min(next_due_, until));
      }
    }
  }

 private:
  struct Asked {
    const metadata::LocatedShard* shard;
    std::unique_ptr<rpc::PendingCall> call;
  };

  // Postpones asking another server while a call makes progress. Returns the rebuild's deadline.
  Instant follow_progress() {
    Instant until = deadline_;
    for (const Asked& asked : asked_) {
      const Instant progressed = asked.call->progressed();
      if (progressed == Instant::min()) continue;
      until = std::max(until, asked.call->due());
      if (asked.call->overtaken_by() < parts_.hedge)
        next_due_ = std::max(next_due_, progressed + parts_.hedge);
    }
    return until;
  }

  void choose_servers() {
    for (const metadata::LocatedShard& shard : block_.shards) {
      const bool doubted = shard.state != placement::NodeState::kLive ||
                           parts_.health.doubtful_for_reads(shard.node, parts_.env.now());
      unasked_.insert(doubted ? unasked_.end() : unasked_.begin(), &shard);
    }
  }

  void ask_next() {
    const metadata::LocatedShard& shard = *unasked_.front();
    unasked_.pop_front();
    const auto address = Address::parse(shard.address);
    if (!address) return;
    request_.set_shard(shard.index);
    request_.set_capability(shard.capability);
    const Instant now = parts_.env.now();
    auto call = parts_.reads.rpc().start(
        *address, rpc::Method::kBlockRebuild, rpc::serialize(request_),
        std::min<Duration>(deadline_ - now, limits::kCallDeadlineMax), [this] { changed_.set(); });
    if (!call) return failed(shard, call.error());
    asked_.push_back({&shard, *std::move(call)});
    // The server may have to wait for a late shard itself.
    next_due_ = now + parts_.hedge + parts_.health.hedge_after(parts_.hedge);
  }

  // Returns the bytes, or an error that asking another server cannot fix. Otherwise nothing.
  std::optional<Result<BlockBytes>> collect() {
    changed_.reset();
    for (auto each = asked_.begin(); each != asked_.end();) {
      const auto& reply = each->call->outcome();
      if (!reply) {
        ++each;
        continue;
      }
      if (*reply) return bytes_of(**reply);
      if (reply->error().is(Code::kCorrupt)) return fail(reply->error());
      failed(*each->shard, reply->error());
      each = asked_.erase(each);
      next_due_ = parts_.env.now();
    }
    return std::nullopt;
  }

  Result<BlockBytes> bytes_of(const rpc::Reply& reply) const {
    proto::BlockRebuildReply told;
    TRY_VOID(rpc::parse(reply.message, told));
    if (reply.bulk.size() != request_.length())
      return fail(Code::kCorrupt, "a server rebuilt {} bytes of block {}; {} were asked for",
                  reply.bulk.size(), block_.block, request_.length());
    return BlockBytes{{reply.bulk}, told.rebuilt_bytes()};
  }

  // Keeps the error of a server that answered, which says more than a failure to reach a server.
  void failed(const metadata::LocatedShard& shard, const Error& error) {
    parts_.env.log().info("block {} is not rebuilt at {}: {}", block_.block, server_name(shard),
                          error);
    if (error.is(Code::kDenied) && renewable_) denial_ = error.in(server_name(shard));
    if (error.is(Code::kDeadline)) failure_ = error.as(Code::kUnavailable);
  }

  const BlockReader::Parts& parts_;
  const metadata::LocatedBlock& block_;
  proto::BlockRebuildRequest request_;
  const Instant deadline_;
  const bool renewable_;
  Event changed_;
  std::deque<const metadata::LocatedShard*> unasked_;  // servers not yet asked, best first
  std::list<Asked> asked_;
  Instant next_due_;
  Error failure_;
  std::optional<Error> denial_;
};

}  // namespace

Task<Result<BlockBytes>> rebuild_remotely(BlockReader::Parts parts, metadata::LocatedBlock block,
                                          PartRead read) {
  const ec::ByteRange range = read.range;
  proto::BlockRebuildRequest request;
  request.set_places(capability::encode_shard_locations(block));
  request.set_trace(read.trace);
  BlockBytes out;
  for (uint64_t at = range.offset; at < range.end(); at += limits::kShardReadBytesMax) {
    request.set_offset(at);
    request.set_length(std::min<uint64_t>(limits::kShardReadBytesMax, range.end() - at));
    RemoteRebuild rebuild(parts, block, request, read);
    CO_TRY(bytes, co_await rebuild.run());
    read.deadline = parts.env.now() + parts.limit;
    out.pieces.push_back(std::move(bytes.pieces.front()));
    out.rebuilt_bytes += bytes.rebuilt_bytes;
  }
  co_return out;
}

}  // namespace dogfs::nodes
