#include "nodes/client/file_shards.h"

#include <algorithm>

#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAskShardLimit = 3s;
constexpr Duration kVerifyShardLimit = 5min;
constexpr size_t kKnownShardsMax = 100'000;

using State = ShardPlace::State;

class ShardQuestions {
 public:
  ShardQuestions(rpc::Client& rpc, const metadata::LocatedBlock& block,
                 std::vector<ShardPlace>& places, bool verify)
      : rpc_(rpc), block_(block), places_(places), verify_(verify) {}

  Task<> ask_all(Nursery& children) {
    for (const auto& shard : block_.shards)
      if (shard.index < places_.size()) children.spawn(ask(shard, places_[shard.index]));
    co_await children.join();
  }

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
    Result<rpc::Reply> reply = fail(Code::kUnavailable, "it has no address");
    if (address)
      reply = co_await rpc_.call(*address, rpc::Method::kShardStat, rpc::serialize(question),
                                 verify_ && heard ? kVerifyShardLimit : kAskShardLimit);
    proto::ShardStatReply facts;
    const bool silent =
        !reply && (reply.error().is(Code::kUnavailable) || reply.error().is(Code::kUnknown));
    // A log that was just opened may not exist yet: it is there by the leader's word.
    if (block_.open_end() && !silent) {
      place.state = State::kThere;
      co_return;
    }
    if (!reply) {
      place.state = silent ? State::kSilent : State::kLost;
      place.trouble = reply.error().message;
    } else if (!rpc::parse(reply->message, facts) || facts.checksum() != shard.checksum) {
      place.state = State::kLost;
      place.trouble = "it has another checksum than the metadata say";
    } else {
      place.state = State::kThere;
    }
  }

  rpc::Client& rpc_;
  const metadata::LocatedBlock& block_;
  std::vector<ShardPlace>& places_;
  const bool verify_;
};

Task<std::vector<ShardPlace>> ask_servers(Env& env, rpc::Client& rpc, metadata::LocatedBlock block,
                                          bool verify) {
  std::vector<ShardPlace> places(block.policy.width());
  for (uint32_t i = 0; i < places.size(); ++i) places[i].index = i;
  ShardQuestions questions(rpc, block, places, verify);
  co_await nursery(env, [&](Nursery& children) { return questions.ask_all(children); });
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
                                              .reading = metadata::Reading::kStored}));
    const metadata::FileLocation& location = located.value;
    found.length = location.plain_length.value_or(location.length);
    found.in_metadata = location.blocks.empty() && offset == 0;
    more = location.more && !location.blocks.empty();
    for (const auto& block : location.blocks) {
      offset = block.file_offset + block.length;
      const std::pair key(block.block, block.placement_version);
      auto places = known.blocks.find(key);
      if (places == known.blocks.end()) {
        if (known.blocks.size() >= kKnownShardsMax) known.blocks.clear();
        auto told = co_await ask_servers(env, rpc, block, known.verify);
        places = known.blocks.insert_or_assign(key, std::move(told)).first;
      }
      found.blocks.push_back({block, places->second});
    }
  }
  co_return found;
}

}  // namespace dogfs::nodes
