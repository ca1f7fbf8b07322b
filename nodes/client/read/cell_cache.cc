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
constexpr uint64_t kStretchOverheadBytes = 512;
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
class CellCache::Fetching {
 public:
  explicit Fetching(std::shared_ptr<Stretch> stretch) : stretch_(std::move(stretch)) {}
  Fetching(Fetching&&) noexcept = default;
  Fetching(const Fetching&) = delete;
  Fetching& operator=(const Fetching&) = delete;
  Fetching& operator=(Fetching&&) = delete;
  ~Fetching() {
    if (!stretch_) return;
    stretch_->reader.reset();
    stretch_->done.set();
  }

  void end(BlockBytes bytes) {
    stretch_->bytes = std::move(bytes);
    stretch_->done.set();
  }

 private:
  std::shared_ptr<Stretch> stretch_;
};

Task<Result<BlockBytes>> CellCache::read(Wanted wanted) {
  BlockBytes out;
  while (!wanted.range.empty()) {
    const auto stretch = find(wanted.key);
    if (!stretch) break;
    while (!stretch->done.is_set() && env_.now() < awaited_until(*stretch, wanted))
      co_await stretch->done.wait_until(awaited_until(*stretch, wanted));
    if (!stretch->done.is_set()) break;
    take(*stretch, wanted, out);
  }
  if (wanted.range.empty()) co_return out;
  CO_TRY(rest, co_await wanted.reader->read(wanted.range, wanted.trace));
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

// A fetch from other servers than the reader knows now may be waiting for servers that are gone.
Instant CellCache::awaited_until(const Stretch& stretch, const Wanted& wanted) const {
  if (stretch.reader->block().shards != wanted.reader->block().shards &&
      !stretch.reader->is_congested())
    return Instant::min();
  const Instant now = env_.now();
  const Instant first_look = *stretch.fetched_ahead + kGuessAwaitedFor;
  if (now < first_look) return first_look;
  return !stretch.guessed || stretch.reader->is_congested() ? now + kGuessAwaitedFor
                                                            : Instant::min();
}

// Moves the beginning of `wanted` to `out`. A stream does not come back for what it has read.
void CellCache::take(Stretch& stretch, Wanted& wanted, BlockBytes& out) {
  if (stretch.bytes.pieces.empty()) return erase(stretch);
  uint64_t skipped = wanted.key.offset - stretch.key.offset;
  const uint64_t length = std::min(wanted.range.length, stretch.length - skipped);
  if (stretch.fetched_ahead && skipped + length == stretch.length) erase(stretch);
  uint64_t left = length;
  for (const Buffer& piece : stretch.bytes.pieces) {
    const uint64_t from = std::min<uint64_t>(skipped, piece.size());
    const uint64_t taken = std::min(left, piece.size() - from);
    if (taken > 0) out.pieces.push_back(piece.slice(from, taken));
    skipped -= from;
    left -= taken;
  }
  out.rebuilt_bytes += stretch.bytes.rebuilt_bytes * length / stretch.length;
  if (stretch.guessed)
    guesses_.used_bytes += length;
  else
    (stretch.fetched_ahead ? counts_.ahead_bytes : counts_.repeated_bytes) += length;
  wanted.key.offset += length;
  wanted.range = {wanted.range.offset + length, wanted.range.length - length};
}

std::optional<Task<>> CellCache::fetch_ahead(Wanted wanted) {
  auto stretch = insert(wanted.key, wanted.range.length);
  if (!stretch) return std::nullopt;
  stretch->fetched_ahead = env_.now();
  stretch->reader = wanted.reader;
  return fetch(Fetching(std::move(stretch)), std::move(wanted));
}

std::optional<Task<>> CellCache::guess(Wanted wanted) {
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
Task<> CellCache::fetch(Fetching fetching, Wanted wanted) {
  if (auto bytes = co_await wanted.reader->read(wanted.range, wanted.trace))
    fetching.end(*std::move(bytes));
}

std::shared_ptr<CellCache::Stretch> CellCache::find(const Key& key) {
  auto found = stretches_.upper_bound(key);
  if (found == stretches_.begin()) return nullptr;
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
std::shared_ptr<CellCache::Stretch> CellCache::insert(const Key& key, uint64_t length) {
  const auto may_go = [&](const Stretch& stretch) {
    return stretch.done.is_set() &&
           (!stretch.fetched_ahead || env_.now() - *stretch.fetched_ahead >= kAheadKeptFor);
  };
  for (;;) {
    auto last = stretches_.lower_bound({key.block, key.generation, key.offset + length});
    if (last == stretches_.begin()) break;
    const auto other = *(--last)->second;
    if (!same_block(other->key, key) || other->key.offset + other->length <= key.offset) break;
    if (!may_go(*other)) return nullptr;
    erase(*other);
  }
  const uint64_t bytes = length + kStretchOverheadBytes;
  if (bytes > bytes_max_) return nullptr;
  while (counts_.cached_bytes + bytes > bytes_max_) {
    const auto oldest = order_.front();
    if (!may_go(*oldest)) return nullptr;
    erase(*oldest);
  }
  counts_.cached_bytes += bytes;
  order_.push_back(std::make_shared<Stretch>(env_, key, length));
  stretches_.emplace(key, std::prev(order_.end()));
  return order_.back();
}

// The caller holds a reference to the range, which may have been erased already.
void CellCache::erase(const Stretch& stretch) {
  const auto found = stretches_.find(stretch.key);
  if (found == stretches_.end() || found->second->get() != &stretch) return;
  counts_.cached_bytes -= stretch.length + kStretchOverheadBytes;
  order_.erase(found->second);
  stretches_.erase(found);
}

}  // namespace dogfs::nodes
