#pragma once
// How messages name the chunk server of a shard: by its name, as all commands do. The leader
// puts the name beside the address, so a client needs no cluster map to report a failure. A pure
// function.

#include <string>

#include <fmt/format.h>

namespace dogfs::nodes {

// Takes a LocatedShard or a PlacedShard. A leader of an older build sends no name.
template <class Shard>
std::string server_name(const Shard& shard) {
  return shard.name.empty() ? fmt::format("chunk server {}", shard.node.value) : shard.name;
}

}  // namespace dogfs::nodes
