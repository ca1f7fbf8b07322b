#include "nodes/client/file_shards.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAskShardLimit = waits::kDiskAnswer;
constexpr Duration kVerifyShardLimit = waits::kShardCheck;
constexpr size_t kKnownShardsMax = 100'000;

using PlaceState = ShardPlace::State;

class ShardStatCalls {
 public:
  ShardStatCalls(rpc::Client& rpc, const metadata::LocatedBlock& block,
                 std::vector<ShardPlace>& places, bool verify)
      : rpc_(rpc), block_(block), places_(places), verify_(verify) {}

  Task<> ask_all(Nursery& children) {
    for (const auto& shard : block_.shards)
      if (shard.index < places_.size()) children.spawn(ask(shard, places_[shard.index]));
    co_await children.join();
  }

  bool denied() const { return denied_; }

 private:
  Task<> ask(metadata::LocatedShard shard, ShardPlace& place) {
    place.node = shard.node;
    using placement::NodeState;
    if (shard.state == NodeState::kGone) co_return;
    place.leaves = shard.state == NodeState::kDraining;
    const bool heard = place.leaves || shard.state == NodeState::kLive;
    const auto address = Address::parse(shard.address);
    proto::ShardStatRequest question;
    question.mutable_name()->set_block(block_.block.value);
    question.mutable_name()->set_shard(shard.index);
    question.mutable_name()->set_generation(block_.generation.value);
    question.set_verify(verify_ && !block_.open_end());
    question.set_capability(shard.capability);
    question.set_checksum_hidden(shard.checksum_hidden);
    Result<rpc::Reply> reply = fail(Code::kUnavailable, "it has no address");
    if (address)
      reply = co_await rpc_.call(*address, rpc::Method::kShardStat, rpc::serialize(question),
                                 verify_ && heard ? kVerifyShardLimit : kAskShardLimit);
    const bool denied = !reply && reply.error().is(Code::kDenied);
    denied_ = denied_ || denied;
    proto::ShardStatReply facts;
    const bool silent = denied || (!reply && is_transient(reply.error()));
    // An append log that was just opened may not exist yet, so trust the leader that it is there.
    if (block_.open_end() && !silent) {
      place.state = PlaceState::kThere;
      co_return;
    }
    if (!reply) {
      place.state = silent ? PlaceState::kSilent : PlaceState::kLost;
      place.trouble = reply.error().message;
    } else if (!rpc::parse(reply->message, facts) || facts.checksum() != shard.checksum) {
      place.state = PlaceState::kLost;
      place.trouble = "it has another checksum than the metadata say";
    } else {
      place.state = PlaceState::kThere;
    }
  }

  rpc::Client& rpc_;
  const metadata::LocatedBlock& block_;
  std::vector<ShardPlace>& places_;
  const bool verify_;
  bool denied_ = false;
};

// Gives each block the offset of its piece, and returns the end of the pieces.
uint64_t place_blocks_at_pieces(metadata::FileLocation& location) {
  auto block = location.blocks.begin();
  uint64_t end = 0;
  for (const metadata::LocatedPiece& piece : location.pieces) {
    for (uint32_t i = 0; i < piece.blocks; ++i) block++->file_offset = piece.offset;
    end = piece.offset + piece.length;
  }
  return end;
}

// Returns nothing if a server refuses a capability that is not `fresh`. A server that refuses a
// fresh capability counts as unresponsive.
Task<std::optional<std::vector<ShardPlace>>> places_of(Env& env, rpc::Client& rpc,
                                                       metadata::LocatedBlock block,
                                                       KnownShards& known, bool fresh) {
  const std::pair key(block.block, block.placement_version);
  if (const auto found = known.blocks.find(key); found != known.blocks.end())
    co_return found->second;
  std::vector<ShardPlace> places(block.policy.width());
  for (uint32_t i = 0; i < places.size(); ++i) places[i].index = i;
  ShardStatCalls questions(rpc, block, places, known.verify);
  co_await nursery(env, [&](Nursery& children) { return questions.ask_all(children); });
  if (questions.denied() && !fresh) co_return std::nullopt;
  if (known.blocks.size() >= kKnownShardsMax) known.blocks.clear();
  known.blocks.insert_or_assign(key, places);
  co_return places;
}

}  // namespace

size_t BlockShards::count(ShardPlace::State state) const {
  return static_cast<size_t>(std::ranges::count(shards, state, &ShardPlace::state));
}

Task<Result<FileShards>> find_shards(Env& env, rpc::Client& rpc, Session& session, std::string path,
                                     metadata::FileHandle file, KnownShards& known) {
  FileShards found;
  uint64_t offset = 0;
  for (bool more = true; more;) {
    CO_TRY(located, co_await session.query_for<metadata::FileLocation>(
                        metadata::LocateQuery{.path = path,
                                              .file = file,
                                              .offset = offset,
                                              .without_lost = true,
                                              .reading = metadata::Reading::kStored,
                                              .knows_pieces = true}));
    metadata::FileLocation& location = located.value;
    found.length = location.plain_length.value_or(location.length);
    found.in_metadata = location.blocks.empty() && found.blocks.empty();
    more = location.more && (!location.blocks.empty() || !location.pieces.empty());
    const uint64_t end_of_pieces = place_blocks_at_pieces(location);
    size_t left = location.blocks.size();
    for (const auto& block : location.blocks) {
      auto places = co_await places_of(env, rpc, block, known, &block == &location.blocks.front());
      // Capabilities can expire while earlier blocks are checked, so locate the rest again.
      more = more || !places;
      if (!places) break;
      offset = block.file_offset + (location.in_pieces ? 0 : block.length);
      found.blocks.push_back({block, *std::move(places)});
      --left;
    }
    if (location.in_pieces && left == 0) offset = end_of_pieces;
  }
  co_return found;
}

}  // namespace dogfs::nodes
