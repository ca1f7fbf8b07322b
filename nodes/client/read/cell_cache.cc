#include "nodes/client/read/cell_cache.h"

#include <algorithm>
#include <utility>

#include "core/base/digest.h"
#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// The longest range cached for repeats. Longer reads are network-bound, and evict many short ones.
constexpr uint64_t kRepeatedBytesMax = limits::kMiB;
constexpr uint64_t kRangeOverheadBytes = 512;
// Prefetched bytes are safe from eviction for this long. So with too many streams, some lose their
// readahead, instead of all fetching everything twice.
constexpr Duration kAheadKeptFor = 1s;
// A read waits this long for a speculative fetch on an idle link. A slower fetch is probably
// failing, and its timeout would add to the read's own.
constexpr Duration kGuessAwaitedFor = waits::kHedge;

bool same_block(const CellCache::Key& a, const CellCache::Key& b) {
  return a.block == b.block && a.generation == b.generation;
}

}  // namespace

// Wakes the readers that wait for a range, even if its fetch is cancelled or never runs.
class CellCache::FetchGuard {
 public:
  explicit FetchGuard(std::shared_ptr<CachedRange> data_range)
      : data_range_(std::move(data_range)) {}
  FetchGuard(FetchGuard&&) noexcept = default;
  FetchGuard(const FetchGuard&) = delete;
  FetchGuard& operator=(const FetchGuard&) = delete;
  FetchGuard& operator=(FetchGuard&&) = delete;
  ~FetchGuard() {
    if (!data_range_) return;
    data_range_->reader.reset();
    data_range_->done.set();
  }

  void end(BlockBytes bytes) {
    data_range_->bytes = std::move(bytes);
    data_range_->done.set();
  }

 private:
  std::shared_ptr<CachedRange> data_range_;
};

Task<Result<BlockBytes>> CellCache::read(Wanted wanted) {
  BlockBytes out;
  while (!wanted.range.empty()) {
    const auto data_range = find(wanted.key);
    if (!data_range) break;
    while (!data_range->done.is_set() && env_.now() < awaited_until(*data_range, wanted)) {
      if (env_.now() >= *data_range->fetched_ahead + waits::kAnswer && wanted.has_moved &&
          !wanted.reader->is_congested() && wanted.has_moved())
        co_return fail(Code::kUnavailable, "the shards of block {} have moved", wanted.key.block);
      co_await data_range->done.wait_until(awaited_until(*data_range, wanted));
    }
    if (!data_range->done.is_set()) break;
    take(*data_range, wanted, out);
  }
  if (wanted.range.empty()) co_return out;
  CO_TRY(rest,
         co_await wanted.reader->read(wanted.range, wanted.trace, std::move(wanted.has_moved)));
  if (out.pieces.empty() && is_repeated(wanted.key, wanted.range.length)) {
    if (const auto kept = insert(wanted.key, wanted.range.length)) {
      // Copy, because a piece may be a slice that keeps a larger network frame alive.
      for (const Buffer& piece : rest.pieces)
        kept->bytes.pieces.push_back(Buffer::copy(piece.view()));
      kept->done.set();
    }
  }
  rest.pieces.insert(rest.pieces.begin(), out.pieces.begin(), out.pieces.end());
  rest.rebuilt_bytes += out.rebuilt_bytes;
  co_return rest;
}

// How long to wait for a prefetch. If the shards have moved since, its servers may be gone.
Instant CellCache::awaited_until(const CachedRange& data_range, const Wanted& wanted) const {
  if (data_range.reader->block().shards != wanted.reader->block().shards &&
      !data_range.reader->is_congested())
    return Instant::min();
  const Instant now = env_.now();
  const Instant first_look = *data_range.fetched_ahead + kGuessAwaitedFor;
  if (now < first_look) return first_look;
  return !data_range.guessed || data_range.reader->is_congested() ? now + kGuessAwaitedFor
                                                                  : Instant::min();
}

// Moves the cached start of `wanted` to `out`. A sequential reader will not need those bytes again.
void CellCache::take(CachedRange& data_range, Wanted& wanted, BlockBytes& out) {
  if (data_range.bytes.pieces.empty()) return erase(data_range);
  uint64_t skipped = wanted.key.offset - data_range.key.offset;
  const uint64_t length = std::min(wanted.range.length, data_range.length - skipped);
  if (data_range.fetched_ahead && skipped + length == data_range.length) erase(data_range);
  uint64_t left = length;
  for (const Buffer& piece : data_range.bytes.pieces) {
    const uint64_t from = std::min<uint64_t>(skipped, piece.size());
    const uint64_t taken = std::min(left, piece.size() - from);
    if (taken > 0) out.pieces.push_back(piece.slice(from, taken));
    skipped -= from;
    left -= taken;
  }
  out.rebuilt_bytes += data_range.bytes.rebuilt_bytes * length / data_range.length;
  if (data_range.guessed)
    guesses_.used_bytes += length;
  else
    (data_range.fetched_ahead ? counts_.ahead_bytes : counts_.repeated_bytes) += length;
  wanted.key.offset += length;
  wanted.range = {wanted.range.offset + length, wanted.range.length - length};
}

std::optional<Task<>> CellCache::fetch_ahead(Wanted wanted) {
  auto data_range = insert(wanted.key, wanted.range.length);
  if (!data_range) return std::nullopt;
  data_range->fetched_ahead = env_.now();
  data_range->reader = wanted.reader;
  return fetch(FetchGuard(std::move(data_range)), std::move(wanted));
}

std::optional<Task<>> CellCache::prefetch_likely_range(Wanted wanted) {
  const Key key = wanted.key;
  const uint64_t length = wanted.range.length;
  if (find(key) || is_repeated(key, length)) return std::nullopt;
  auto task = fetch_ahead(std::move(wanted));
  if (!task) return std::nullopt;
  find(key)->guessed = true;
  guesses_.fetched_bytes += length;
  return task;
}

// A failed prefetch is ignored: the read that needs the bytes fetches them itself.
Task<> CellCache::fetch(FetchGuard fetching, Wanted wanted) {
  if (auto bytes = co_await wanted.reader->read(wanted.range, wanted.trace))
    fetching.end(*std::move(bytes));
}

std::shared_ptr<CellCache::CachedRange> CellCache::find(const Key& key) {
  auto found = data_ranges_.upper_bound(key);
  if (found == data_ranges_.begin()) return nullptr;
  const auto place = (--found)->second;
  if (!same_block(found->first, key) || found->first.offset + (*place)->length <= key.offset)
    return nullptr;
  order_.splice(order_.end(), order_, place);
  return *place;
}

bool CellCache::is_repeated(const Key& key, uint64_t length) {
  if (!repeats_ || length > kRepeatedBytesMax) return false;
  const uint64_t hash = Digest().add(key.block.value).add(key.offset).add(length).value();
  const auto mark = static_cast<uint32_t>(hash >> 32);
  return std::exchange(seen_[hash % seen_.size()], mark) == mark;
}

// Returns null if the cache is full, or some of these bytes are reserved for a stream.
std::shared_ptr<CellCache::CachedRange> CellCache::insert(const Key& key, uint64_t length) {
  const auto may_go = [&](const CachedRange& data_range) {
    return data_range.done.is_set() &&
           (!data_range.fetched_ahead || env_.now() - *data_range.fetched_ahead >= kAheadKeptFor);
  };
  for (;;) {
    auto last = data_ranges_.lower_bound({key.block, key.generation, key.offset + length});
    if (last == data_ranges_.begin()) break;
    const auto other = *(--last)->second;
    if (!same_block(other->key, key) || other->key.offset + other->length <= key.offset) break;
    if (!may_go(*other)) return nullptr;
    erase(*other);
  }
  const uint64_t bytes = length + kRangeOverheadBytes;
  if (bytes > bytes_max_) return nullptr;
  while (counts_.cached_bytes + bytes > bytes_max_) {
    const auto oldest = order_.front();
    if (!may_go(*oldest)) return nullptr;
    erase(*oldest);
  }
  counts_.cached_bytes += bytes;
  order_.push_back(std::make_shared<CachedRange>(env_, key, length));
  data_ranges_.emplace(key, std::prev(order_.end()));
  return order_.back();
}

// The caller holds a reference to the range, which may have been erased already.
void CellCache::erase(const CachedRange& data_range) {
  const auto found = data_ranges_.find(data_range.key);
  if (found == data_ranges_.end() || found->second->get() != &data_range) return;
  counts_.cached_bytes -= data_range.length + kRangeOverheadBytes;
  order_.erase(found->second);
  data_ranges_.erase(found);
}

}  // namespace dogfs::nodes
