#pragma once
// BlockReaders: the readers of the blocks that a client has read lately, by block and generation. A
// reader knows the locations of the shards and which of them failed, so that not every read meets
// the same failure. Owned by the Client; one thread.

#include <list>
#include <map>
#include <memory>
#include <utility>

#include "nodes/transport/block_reader.h"

namespace dogfs::nodes {

class BlockReaders {
 public:
  explicit BlockReaders(const BlockReader::Parts& parts) : parts_(parts) {}

  // Returns a reader for exactly these shard locations. Errors of BlockReader::create().
  Result<std::shared_ptr<BlockReader>> of(const metadata::LocatedBlock& block);

 private:
  using Name = std::pair<BlockId, Generation>;
  struct Known {
    std::shared_ptr<BlockReader> reader;
    Instant made;
    std::list<Name>::iterator place;
  };

  const BlockReader::Parts parts_;
  std::map<Name, Known> known_;
  std::list<Name> order_;  // LRU order, most recent last
};

}  // namespace dogfs::nodes
