// Where the shards of a file are, over REST.

#include <nlohmann/json.hpp>

#include "nodes/client/stored_policy.h"
#include "nodes/gateway/rest/files/downloads.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

constexpr uint64_t kShardMemory = limits::kKiB;  // memory for one shard, as JSON and as text

uint64_t shard_count(const FileShards& file) {
  uint64_t count = 0;
  for (const BlockShards& block : file.blocks) count += block.shards.size();
  return count;
}

std::string_view shard_state(ShardPlace::State state) {
  switch (state) {
    case ShardPlace::State::kThere: return "there";
    case ShardPlace::State::kNone: return "missing";
    case ShardPlace::State::kLost: return "lost";
    case ShardPlace::State::kSilent: return "silent";
  }
  return "";
}

}  // namespace

Task<Result<void>> find_file_shards(RestCall& call) {
  const std::string path = call.parameter("path");
  CO_TRY(readable, co_await find_readable(call, path, ""));
  CO_TRY(status, co_await call.client.cluster_status());
  KnownShards known;
  CO_TRY(found, co_await call.client.shards(readable.file.file, known));
  CO_TRY_VOID(co_await call.exchange.reserve(kShardMemory * shard_count(found)));
  json blocks = json::array();
  for (const BlockShards& block : found.blocks) {
    json shards = json::array();
    for (const ShardPlace& place : block.shards) {
      const auto* node = status.map.find(place.node);
      shards.push_back({{"shard", place.index},
                        {"server", node == nullptr ? "" : node->name},
                        {"state", shard_state(place.state)},
                        {"trouble", place.trouble}});
    }
    blocks.push_back({{"block", fmt::format("{:016x}", block.block.block.value)},
                      {"offset", block.block.file_offset},
                      {"bytes", block.block.length},
                      {"policy", block.block.policy.text()},
                      {"needed", block.needed()},
                      {"there", block.count(ShardPlace::State::kThere)},
                      {"shards", shards}});
  }
  json answer{{"path", path},
              {"bytes", found.length},
              {"in_metadata", found.in_metadata},
              {"blocks", blocks}};
  const auto policy = co_await find_stored_policy(
      call.client, readable.file.path.empty() ? path : readable.file.path);
  if (policy && policy->is_weak()) answer["weaker_than"] = policy->demanded->text();
  co_return co_await call.answer(std::move(answer));
}

}  // namespace dogfs::nodes::rest
