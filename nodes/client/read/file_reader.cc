#include "nodes/client/read/file_reader.h"

#include <algorithm>
#include <deque>
#include <span>

#include "core/encryption/data_keys.h"
#include "core/env/nursery.h"
#include "core/rpc/waits.h"
#include "nodes/client/lease/file_pin.h"
#include "nodes/transport/open_commands.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kPartBytes = 2 * limits::kMiB;
static_assert(kPartBytes <= limits::kShardReadBytesMax, "a replica is read in such parts");
// A fast read is bound by the cost of its requests, and halves their number. On a slow link longer
// parts would delay the first byte, and for a slow sink they would only hold memory.
constexpr uint64_t kFastPartBytes = 2 * kPartBytes;
constexpr uint64_t kFastShardBytesMax = limits::kMiB;  // a server reads no more without a thread
constexpr size_t kPartsAheadMax = 64;
constexpr int kRelocationsMax = 2;
constexpr int kNewCapabilitiesMax = 8;
constexpr Duration kRefreshWhileStalled = 1s;
constexpr Duration kVerdictsTake = 500ms;
constexpr Duration kDisownLimit = waits::kCommit;

// A read is fast while its last 8 MiB reached the sink at 100 MiB/s.
class ReadSpeed {
 public:
  explicit ReadSpeed(Instant now) : since_(now) {}
  bool is_fast_after(uint64_t bytes, Instant now) {
    const bool in_time = now - since_ <= 80ms;
    bytes_ += bytes;
    if (bytes_ < 8 * limits::kMiB && in_time) return fast_;
    fast_ = in_time;
    since_ = now;
    bytes_ = 0;
    return fast_;
  }

 private:
  Instant since_;
  uint64_t bytes_ = 0;
  bool fast_ = false;
};

// The first part of the stored bytes from `offset` to `end`. It ends with the extent, with the
// range if that is short, or else at a boundary of stripes.
ec::ByteRange first_part(const KnownExtent& extent, uint64_t offset, uint64_t end, bool fast) {
  const uint64_t rest = std::min(end, extent.file_offset + extent.length) - offset;
  if (rest <= kPartBytes) return {offset, rest};
  const uint64_t stripe =
      std::max<uint64_t>(1, uint64_t{extent.policy.data_shards()} * extent.cell_bytes);
  const uint64_t most = fast ? std::clamp(extent.policy.data_shards() * kFastShardBytesMax,
                                          kPartBytes, kFastPartBytes)
                             : kPartBytes;
  const uint64_t part = std::max<uint64_t>(1, most / stripe) * stripe;
  const uint64_t begin = extent.in_block(offset);
  return {offset, std::min(rest, part - begin % part)};
}

// So that nobody is given for their own bytes what was read as others. Whether that is heard or
// not, the read has failed.
Task<> disown(MetadataCalls& calls, metadata::DisownBlock block) {
  (void)co_await execute_openly(calls, block, kDisownLimit);
}

// A file that stays open learns of repairs, and of servers that are back.
Task<> refresh(std::shared_ptr<FilePlaces> places, FilePlaces::FailedPosition spot) {
  (void)co_await places->relocate(std::move(spot));
}

Task<> refresh_stalled(std::shared_ptr<FilePlaces> places, FilePlaces::FailedPosition spot) {
  co_await places->find_new_addresses(std::move(spot));
}

// After an error the read that needs the places asks again.
Task<> locate_piece(std::shared_ptr<FilePlaces> places, ec::ByteRange plain) {
  (void)co_await places->find_piece(plain);
}
Task<> locate_extent(std::shared_ptr<FilePlaces> places, uint64_t offset) {
  (void)co_await places->find_extent(offset);
}

ec::ByteRange range_behind(ec::ByteRange range, uint64_t bytes) {
  bytes = std::min(bytes, range.length);
  return {range.offset + bytes, range.length - bytes};
}

Result<crypto::Key> data_key_of(const FilePiece& piece, const std::string& customer_key) {
  if (piece.sealed->key.by_customer())
    return encryption::customer_data_key(customer_key, piece.sealed->key);
  if (const auto key = crypto::key_from(piece.data_key)) return *key;
  return fail(Code::kCorrupt, "the metadata server sent no key for the file");
}

}  // namespace

FileReader::FileReader(ReadPath& path, std::shared_ptr<FilePlaces> places, ByteSink& sink,
                       const GetOptions& options, ReadSeries* series)
    : path_(path),
      places_(std::move(places)),
      sink_(sink),
      options_(options),
      rest_(range_behind({0, places_->plain_length()}, options.offset)),
      own_series_{.check = BlockCheck(path.env)},
      series_(series != nullptr ? *series : own_series_),
      result_{.position = places_->position()} {
  rest_.length = std::min(rest_.length, options.length);
}

Task<Result<GetResult>> FileReader::read() {
  CO_TRY_VOID(encryption::check_customer_key(places_->encryption(), options_.customer_key));
  if (rest_.empty()) co_return result_;
  // A series chooses by itself how much to fetch.
  if (rest_.length <= kPartBytes && rest_.end() < places_->plain_length() && !series_.reached)
    follow_stream();
  Walk walk{rest_};
  const bool needs_pin = options_.hold && !(next_part(walk) && walk.ended());
  co_await (needs_pin ? copy_pinned() : copy());
  CO_TRY_VOID(outcome_);
  result_.rebuilt_bytes = std::min(result_.rebuilt_bytes, result_.bytes);
  co_return result_;
}

// Absent: the walk has ended, or the leader has to be asked for its next piece or extent.
std::optional<FileReader::Part> FileReader::next_part(Walk& walk) const {
  if (walk.ended()) return std::nullopt;
  if (walk.stored.empty()) {
    walk.piece = places_->known_piece(walk.plain.offset);
    if (!walk.piece) return std::nullopt;
    const uint64_t length = std::min(walk.plain.end(), walk.piece->plain.end()) - walk.plain.offset;
    walk.stored = walk.piece->stored_range({walk.plain.offset, length});
    walk.plain = range_behind(walk.plain, length);
  }
  Part part{walk.piece, walk.stored};
  if (walk.piece->is_hole) {
    part.stored.length = std::min(part.stored.length, kPartBytes);
  } else if (const uint64_t head = walk.piece->head.size(); part.stored.offset < head) {
    part.stored.length = std::min(part.stored.length, head - part.stored.offset);
  } else {
    part.extent = places_->known_extent(*walk.piece, part.stored.offset);
    if (!part.extent) return std::nullopt;
    part.stored = first_part(*part.extent, part.stored.offset, part.stored.end(), walk.fast);
  }
  walk.stored = range_behind(walk.stored, part.stored.length);
  return part;
}

Result<CellCache::Wanted> FileReader::wanted(const Part& part) const {
  const KnownExtent& extent = *part.extent;
  TRY(reader, path_.readers.of(extent));
  const uint64_t offset = extent.in_block(part.stored.offset);
  CellCache::Key key{extent.block, extent.generation, offset};
  return CellCache::Wanted{key, std::move(reader), {offset, part.stored.length}, options_.trace};
}

// A stream's window is refilled when half of it was read, so a long link needs twice the bytes.
void FileReader::follow_stream() {
  const ClientOptions& settings = path_.options;
  const uint64_t window = std::max<uint64_t>(
      settings.read_ahead, std::min<uint64_t>(2 * path_.readahead_bytes() - settings.read_ahead,
                                              settings.cache_bytes / 2));
  path_.readahead.set_window_max(window);
  const ec::ByteRange ahead = path_.readahead.after(places_->file().file, rest_);
  if (ahead.empty()) return;
  fetch_ahead(ahead);
  if (path_.shards.window().round_trip() > Duration())
    locate_ahead({ahead.offset, 4 * ahead.length});
}

// Asks for the first unknown places in this range, so that readahead does not stop there.
void FileReader::locate_ahead(ec::ByteRange range) {
  const uint64_t length = places_->plain_length();
  Walk walk{range_behind({0, std::min(range.end(), length)}, range.offset)};
  while (next_part(walk)) {
  }
  const uint64_t offset = walk.stored.empty() ? walk.plain.offset : walk.stored.offset;
  if (walk.ended() || !places_->acquire_locate_turn(offset)) return;
  path_.in_background(walk.stored.empty() ? locate_piece(places_, {offset, range.length})
                                          : locate_extent(places_, offset));
}

// The bytes that may be ahead of the sink from now on.
uint64_t FileReader::widened(uint64_t window) {
  const uint64_t wanted = path_.readahead_bytes();
  if (series_.sink == nullptr) return wanted;
  return wanted >= window + kPartBytes && series_.sink->lend_memory(wanted - window) ? wanted
                                                                                     : window;
}

// Only where the places are known. A frame that begins before the range was asked for already.
void FileReader::fetch_ahead(ec::ByteRange range) {
  if (const auto piece = places_->known_piece(range.offset); piece && piece->sealed) {
    const uint64_t start = piece->slice_at(range.offset).start;
    const uint64_t to_frame = metadata::frame_count(start) * metadata::kPlainFrameBytes - start;
    range = range_behind(range, std::min(to_frame, piece->plain.end() - range.offset));
  }
  for (Walk walk{range}; const auto part = next_part(walk);) {
    if (!part->extent) continue;
    auto asked = wanted(*part);
    if (auto task = asked ? path_.cache.fetch_ahead(*std::move(asked)) : std::nullopt)
      path_.in_background(*std::move(task));
  }
}

Task<> FileReader::copy_pinned() {
  FilePin pin(path_.leases(places_->session()), places_->hold_request());
  // The rest of its blocks will have to be asked for.
  if (places_->incomplete()) outcome_ = co_await pin.try_to_take();
  co_await nursery(path_.env, [&](Nursery& children) {
    children.spawn(pin.keep());
    return copy();
  });
  co_await pin.release();
}

Task<> FileReader::copy() {
  while (outcome_) {
    Walk walk{rest_};
    if (auto part = next_part(walk); part && walk.ended()) {
      if (part->extent) co_await fetch(*part);
      outcome_ = co_await deliver(*part);
    } else {
      co_await nursery(path_.env, [this](Nursery& children) { return copy_ahead(children); });
    }
    if (!failed_) co_return;
    decrypter_.reset();
    outcome_ = co_await find_elsewhere(*std::exchange(failed_, std::nullopt));
  }
}

Task<> FileReader::copy_ahead(Nursery& children) {
  std::deque<std::shared_ptr<PartAhead>> ahead;  // asked for and not delivered
  uint64_t bytes_ahead = 0;
  uint64_t window = widened(path_.options.read_ahead);
  // A series has reserved its memory.
  const bool may_widen = &series_ == &own_series_ && path_.options.read_ahead >= kFastPartBytes;
  ReadSpeed speed(path_.env.now());
  for (Walk walk{rest_}; outcome_ && !(walk.ended() && ahead.empty());) {
    if (walk.ended() || ahead.size() == kPartsAheadMax ||
        (ahead.size() >= 2 && bytes_ahead >= window)) {
      Part& first = ahead.front()->part;
      if (first.extent) co_await ahead.front()->fetched.wait();
      bytes_ahead -= first.stored.length;
      outcome_ = co_await deliver(first);
      walk.fast = may_widen && speed.is_fast_after(first.stored.length, path_.env.now());
      window = widened(window);
      ahead.pop_front();
    } else if (auto part = next_part(walk)) {
      bytes_ahead += part->stored.length;
      ahead.push_back(std::make_shared<PartAhead>(path_.env, *std::move(part)));
      if (ahead.back()->part.extent) children.spawn(fetch(ahead.back()));
    } else if (walk.stored.empty()) {
      outcome_ = co_await places_->find_piece(walk.plain);
    } else {
      outcome_ = co_await places_->find_extent(walk.stored.offset);
    }
  }
}

Task<> FileReader::fetch(std::shared_ptr<PartAhead> ahead) {
  co_await fetch(ahead->part);
  ahead->fetched.set();
}

Task<> FileReader::fetch(Part& part) {
  auto asked = wanted(part);
  if (!asked) {
    part.bytes = fail(std::move(asked).error());
    co_return;
  }
  part.reader = asked->reader;
  // The leader does not say where repair has moved the shards of a former version. Such a read ends
  // with the error that the file has changed, and waits for no dead server.
  asked->has_moved = [this, &part] {
    part.has_moved = has_new_addresses(part);
    return part.has_moved ||
           (places_->has_lost_track_of(part.extent->block) && part.reader->misplaced());
  };
  part.bytes = co_await path_.cache.read(*std::move(asked));
}

// For a part that gets no bytes. The leader is asked in the background, since it may be away, too.
bool FileReader::has_new_addresses(const Part& part) {
  // Compaction may have moved the bytes to another block, and a conversion to another generation.
  const auto piece = places_->known_piece(part.piece->plain.offset);
  const auto own = piece ? places_->known_extent(*piece, part.stored.offset) : nullptr;
  if (own && (own->block != part.extent->block || own->generation != part.extent->generation))
    return true;
  Walk walk{rest_};
  const auto next = next_part(walk);
  if (!next || !next->extent || next->extent->block != part.extent->block) return false;
  if (!path_.readers.has_latest_addresses(part.reader->block(), *next->extent)) return true;
  if (places_->take_refresh_turn(kRefreshWhileStalled))
    path_.in_background(refresh_stalled(places_, spot_of(*next)));
  return false;
}

// Of the part that is to be delivered next.
FilePlaces::FailedPosition FileReader::spot_of(const Part& part) const {
  return {part.piece, rest_.offset, part.extent, part.stored.offset};
}

// Gives the part's error unless another attempt may succeed. Shards that are known as damaged are
// named only once too few others count as sound, which takes the verdicts that this read has
// caused.
Task<Result<void>> FileReader::find_elsewhere(Part failed) {
  if (failed.has_moved) co_return Result<void>();
  const Error& error = failed.bytes.error();
  if (error.is(Code::kDenied)) {
    if (++denials_ > kNewCapabilitiesMax) co_return fail(error);
    CO_TRY(renewed, co_await places_->relocate(spot_of(failed)));
    // The leader has no other capabilities, so it is the server that is at fault.
    if (!renewed) failed.reader->accept_refusals();
    co_return Result<void>();
  }
  if (++relocations_ > kRelocationsMax) co_return fail(error);
  const KnownExtent& extent = *failed.extent;
  const bool some_unnamed =
      error.is(Code::kCorrupt) && extent.shards.size() < extent.policy.width();
  if (some_unnamed) co_await path_.env.sleep(kVerdictsTake);
  if (!some_unnamed && !failed.reader->misplaced() && !places_->may_have_moved(extent))
    co_return fail(error);
  CO_TRY(moved, co_await places_->relocate(spot_of(failed)));
  if (!moved) co_return fail(error);
  co_return Result<void>();
}

Result<Buffer> FileReader::decrypt(const FilePiece& piece, Buffer stored) {
  if (!piece.sealed || stored.empty()) return stored;
  const uint64_t left = std::min(rest_.end(), piece.plain.end()) - rest_.offset;
  if (!decrypter_) {
    TRY(key, data_key_of(piece, options_.customer_key));
    decrypter_.emplace(key, piece.slice_at(rest_.offset), left);
  }
  TRY(plain, decrypter_->add(std::move(stored)));
  if (plain.size() == left) decrypter_.reset();
  return plain;
}

Task<Result<void>> FileReader::deliver(Part& part) {
  if (!part.bytes) {
    if (part.reader) failed_ = part;
    co_return fail(part.bytes.error());
  }
  Buffer local;
  if (part.extent) {
    series_.reached = part.stored.offset;
    if (part.reader->troubled() && !places_->gone() &&
        places_->take_refresh_turn(FilePlaces::kRefreshEvery))
      path_.in_background(refresh(places_, spot_of(part)));
    if (part.extent->digest) CO_TRY_VOID(co_await check_digest(part));
  } else if (part.piece->is_hole) {
    local = MutableBuffer::zeroed(part.stored.length).freeze();
  } else {
    local = part.piece->head.slice(part.stored.offset, part.stored.length);
  }
  for (Buffer& stored : part.extent ? std::span(part.bytes->pieces) : std::span(&local, 1)) {
    CO_TRY(plain, decrypt(*part.piece, std::move(stored)));
    const size_t length = plain.size();
    if (length == 0) continue;
    // Decrypted bytes are not gathered: they are a second copy, and are in the CPU's cache now.
    series_.more_at_hand =
        part.extent && !part.piece->sealed && &stored != &part.bytes->pieces.back();
    CO_TRY_VOID(co_await sink_.write(std::move(plain)));
    result_.bytes += length;
    rest_ = range_behind(rest_, length);
    relocations_ = denials_ = 0;
  }
  result_.rebuilt_bytes += part.bytes->rebuilt_bytes;
  if (options_.progress) options_.progress(result_.bytes);
  co_return Result<void>();
}

Task<Result<void>> FileReader::check_digest(Part& part) {
  const KnownExtent& extent = *part.extent;
  auto sound = co_await series_.check.add({.block = extent.block,
                                           .block_length = extent.block_length,
                                           .digest = extent.digest,
                                           .offset = extent.in_block(part.stored.offset),
                                           .pieces = part.bytes->pieces});
  // A client that is wrong about it costs others nothing but what they might have shared.
  if (!sound || path_.env.buggify("a sound block is disowned"))
    co_await disown(path_.calls.calls, {.block = extent.block, .digest = *extent.digest});
  co_return sound;
}

Task<Result<GetResult>> read_plain_bytes(ReadPath& path, std::shared_ptr<FilePlaces> places,
                                         ByteSink& sink, GetOptions options, uint64_t& delivered,
                                         ReadSeries* series) {
  FileReader reader(path, places, sink, options, series);
  auto got = co_await reader.read();
  delivered = reader.delivered();
  if (got && places->unknown_end() && delivered < options.length)
    co_return fail(*places->unknown_end());
  co_return got;
}

}  // namespace dogfs::nodes
