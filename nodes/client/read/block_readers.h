#pragma once
// BlockReaders: the readers of the blocks that a client has read lately, by block and generation. A
// reader knows the locations of the shards and which of them failed, so that not every read meets
// the same failure. Owned by the Client; one thread.

#include <list>
#include <map>
#include <memory>
#include <utility>

#include "nodes/client/read/file_piece.h"
#include "nodes/transport/block_reader.h"
#include "nodes/transport/world/server_addresses.h"

namespace dogfs::nodes {

class BlockReaders {
 public:
  BlockReaders(const BlockReader::Parts& parts, const ServerAddresses& addresses)
      : parts_(parts), addresses_(addresses) {}

  // Returns a reader for exactly these shards, at the latest addresses of their servers. Errors of
  // BlockReader::create().
  Result<std::shared_ptr<BlockReader>> of(const KnownExtent& extent);
  // Whether `used` has every server of the extent at its latest address.
  bool has_latest_addresses(const metadata::LocatedBlock& used, const KnownExtent& extent) const;

 private:
  using Name = std::pair<BlockId, Generation>;
  struct Known {
    std::shared_ptr<BlockReader> reader;
    Instant made;
    std::list<Name>::iterator place;
  };

  Result<std::shared_ptr<BlockReader>> find_or_make(const metadata::LocatedBlock& block);

  const BlockReader::Parts parts_;
  const ServerAddresses& addresses_;
  std::map<Name, Known> known_;
  std::list<Name> order_;  // LRU order, most recent last
};

}  // namespace dogfs::nodes
