#pragma once
// CellCache: caches ranges of blocks that were prefetched, or are read repeatedly. They are kept by
// block, generation and offset, under which bytes never change, so nothing here is ever stale.
// Holds at most the bytes that it is given, those in flight included. Owned by the Client; one
// thread.

#include <array>
#include <compare>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/client/api/read_counts.h"
#include "nodes/transport/block_reader.h"

namespace dogfs::nodes {

class CellCache {
 public:
  // The cache key of a range: its block, and the offset of its first byte.
  struct Key {
    BlockId block;
    Generation generation;
    uint64_t offset = 0;
    auto operator<=>(const Key&) const = default;
  };
  struct Wanted {
    Key key;
    std::shared_ptr<BlockReader> reader;
    ec::ByteRange range;  // a range of the reader's block
    uint64_t trace = 0;
    BlockReader::HasMoved has_moved = {};
  };

  // With `repeats`, a short range is kept once it is read a second time. `counts` outlives it.
  CellCache(Env& env, uint64_t bytes_max, bool repeats, ReadCounts& counts)
      : env_(env), bytes_max_(bytes_max), repeats_(repeats), counts_(counts) {}

  // Serves cached and in-flight bytes, and gets the rest from BlockReader::read().
  Task<Result<BlockBytes>> read(Wanted wanted);
  // Returns a task that prefetches these bytes, or nothing if the cache has no space for them.
  std::optional<Task<>> fetch_ahead(Wanted wanted);
  // Like fetch_ahead(), for a read that is expected at once. Also returns nothing if the bytes are
  // cached, or if that read would cache them as a repeated range.
  std::optional<Task<>> prefetch_likely_range(Wanted wanted);

  struct PrefetchCounts {
    uint64_t fetched_bytes = 0;
    uint64_t used_bytes = 0;
  };
  const PrefetchCounts& prefetch_counts() const { return guesses_; }

 private:
  struct CachedRange {
    CachedRange(Env& env, Key first, uint64_t bytes) : key(first), length(bytes), done(env) {}
    const Key key;
    const uint64_t length;
    BlockBytes bytes;  // has no pieces after `done` if the fetch failed
    std::optional<Instant> fetched_ahead;
    bool guessed = false;
    std::shared_ptr<BlockReader> reader;  // set while the fetch is in flight
    Event done;
  };
  using Order = std::list<std::shared_ptr<CachedRange>>;
  class FetchGuard;

  std::shared_ptr<CachedRange> find(const Key& key);
  Instant awaited_until(const CachedRange& data_range, const Wanted& wanted) const;
  void take(CachedRange& data_range, Wanted& wanted, BlockBytes& out);
  bool is_repeated(const Key& key, uint64_t length);
  std::shared_ptr<CachedRange> insert(const Key& key, uint64_t length);
  void erase(const CachedRange& data_range);
  static Task<> fetch(FetchGuard fetching, Wanted wanted);

  Env& env_;
  const uint64_t bytes_max_;
  const bool repeats_;
  ReadCounts& counts_;
  PrefetchCounts guesses_;
  Order order_;                                 // LRU order, most recent last
  std::map<Key, Order::iterator> data_ranges_;  // the cached ranges; no two overlap
  std::array<uint32_t, 4096> seen_{};           // hashes of ranges that were read once
};

}  // namespace dogfs::nodes
