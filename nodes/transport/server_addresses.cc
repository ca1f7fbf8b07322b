#include "nodes/client/read/server_addresses.h"

#include <algorithm>
#include <utility>

#include "core/rpc/waits.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

const std::string& ServerAddresses::of(const KnownExtent& extent,
                                       const metadata::LocatedShard& shard) const {
  const placement::Node* server = extent.when <= asked_ ? map_.find(shard.node) : nullptr;
  return server == nullptr || server->address.empty() ? shard.address : server->address;
}

bool ServerAddresses::are_used_by(const metadata::LocatedBlock& used,
                                  const KnownExtent& extent) const {
  return std::ranges::all_of(extent.shards, [&](const metadata::LocatedShard& shard) {
    return std::ranges::any_of(used.shards, [&](const metadata::LocatedShard& other) {
      return other.node == shard.node && other.address == of(extent, shard);
    });
  });
}

Task<bool> ServerAddresses::renew(MetadataCalls& calls) {
  const Instant asked = calls.env().now();
  const uint64_t history = calls.world()->history();
  const metadata::MapQuery query{.since = history == history_ ? map_.version() : MapVersion()};
  Session session(calls.env(), calls, waits::kSearch, std::nullopt);
  auto changes = co_await session.query_for<placement::MapChanges>(query);
  if (!changes || history != calls.world()->history()) co_return false;
  if (asked < asked_) co_return true;
  map_.merge(std::move(changes->value));
  history_ = history;
  asked_ = asked;
  co_return true;
}

}  // namespace dogfs::nodes
