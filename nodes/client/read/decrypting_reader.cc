#include "nodes/client/read/decrypting_reader.h"

#include "core/base/mutation.h"
#include "core/encryption/data_keys.h"
#include "core/encryption/frames.h"
#include "nodes/client/api/piece_queue.h"
#include "nodes/client/read/file_reader.h"
#include "nodes/client/read/piece_reader.h"

namespace dogfs::nodes {
namespace {

using metadata::kPlainFrameBytes;
using metadata::LocatedSegment;

// Where the frame lies that has this plain byte of the file.
uint64_t frame_start(const LocatedSegment& located, uint64_t offset) {
  return located.stored_offset + metadata::kSegmentHeaderBytes +
         (offset - located.offset) / kPlainFrameBytes * metadata::kStoredFrameBytes;
}

// Where the frame ends that has the plain byte before `end`.
uint64_t frame_end(const LocatedSegment& located, uint64_t end) {
  return located.stored_offset + located.segment.stored_through(end - located.offset);
}

// Takes the stored bytes from the first frame of the range on. It decrypts each cell as it comes,
// on the event loop: the bytes are in that core's cache, and a change of threads costs more.
class DecryptingSink final : public ByteSink {
 public:
  DecryptingSink(Env& env, FilePlaces& places, ByteSink& sink, const GetOptions& options)
      : env_(env),
        places_(places),
        sink_(sink),
        options_(options),
        begin_(std::min(options.offset, places.plain_length())),
        end_(begin_ + std::min(options.length, places.plain_length() - begin_)),
        next_(begin_) {}

  // The stored bytes that it needs.
  Task<Result<ec::ByteRange>> start() {
    if (begin_ == end_) co_return ec::ByteRange();
    CO_TRY(first, co_await places_.segment(begin_));
    CO_TRY(last, co_await places_.segment(end_ - 1));
    const ec::ByteRange stored = stored_range(first, last, {begin_, end_ - begin_});
    queued_from_ = stored.offset;
    co_return stored;
  }

  Task<Result<void>> write(Buffer bytes) override {
    queue_.push(std::move(bytes));
    while (next_ < end_) {
      if (!segment_ || next_ - segment_->offset >= segment_->segment.length) {
        CO_TRY(located, co_await places_.segment(next_));
        CO_TRY(key, key_of(located));
        segment_ = std::move(located);
        key_ = key;
      }
      CO_TRY(plain, decrypt(*segment_));
      if (plain.empty()) break;
      const size_t length = plain.size();
      CO_TRY_VOID(co_await sink_.write(std::move(plain)));
      next_ += length;
      if (options_.progress) options_.progress(delivered());
    }
    co_return Result<void>();
  }

  uint64_t delivered() const { return next_ - begin_; }
  bool done() const { return next_ == end_; }

 private:
  std::vector<Buffer> take(uint64_t bytes) {
    queued_from_ += bytes;
    return queue_.take(bytes);
  }

  // The next plain bytes, from all whole frames of the segment that have come; perhaps none.
  Result<Buffer> decrypt(const LocatedSegment& located) {
    const uint64_t start = frame_start(located, next_);
    take(std::min<uint64_t>(queue_.size(), start - queued_from_));  // a header
    const uint64_t end = std::min(end_, located.offset + located.segment.length);
    uint64_t size = frame_end(located, end) - start;
    if (queue_.size() < size) size = queue_.size() - queue_.size() % metadata::kStoredFrameBytes;
    if (size == 0) return Buffer();
    const encryption::FrameRun run{
        .first = (next_ - located.offset) / kPlainFrameBytes,
        .ends = start + size ==
                located.stored_offset + metadata::stored_bytes_of(located.segment.written)};
    const auto plain = encryption::open_frames(key_, run, take(size));
    if (!plain) return fail(plain.error().in("the file is damaged"));
    const uint64_t skipped = MUTANT("M257") ? 0 : (next_ - located.offset) % kPlainFrameBytes;
    return plain->slice(skipped, std::min<uint64_t>(plain->size() - skipped, end - next_));
  }

  Result<crypto::Key> key_of(const LocatedSegment& located) const {
    if (located.segment.key.by_customer())
      return encryption::customer_data_key(options_.customer_key, located.segment.key);
    if (const auto key = crypto::key_from(located.data_key)) return *key;
    return fail(Code::kCorrupt, "the metadata server sent no key for the file");
  }

  Env& env_;
  FilePlaces& places_;
  ByteSink& sink_;
  const GetOptions& options_;
  const uint64_t begin_;  // these three are plain offsets
  const uint64_t end_;
  uint64_t next_;
  std::optional<LocatedSegment> segment_;  // that has the byte next_, or had the byte before
  crypto::Key key_{};                      // of that segment
  PieceQueue queue_;
  uint64_t queued_from_ = 0;  // a stored offset
};

}  // namespace

ec::ByteRange stored_range(const LocatedSegment& first, const LocatedSegment& last,
                           ec::ByteRange plain) {
  const uint64_t begin = frame_start(first, plain.offset);
  return {begin, frame_end(last, plain.end()) - begin};
}

Task<Result<GetResult>> read_plain_bytes(ReadPath& path, std::shared_ptr<FilePlaces> places,
                                         ByteSink& sink, GetOptions options, uint64_t& delivered,
                                         ReadSeries* series) {
  CO_TRY_VOID(encryption::check_customer_key(places->encryption(), options.customer_key));
  if (places->in_pieces()) {
    PieceReader reader(path, std::move(places), sink, options);
    auto got = co_await reader.read();
    delivered = reader.delivered();
    co_return got;
  }
  if (!places->encryption()) {
    FileReader reader(path, std::move(places), sink, options, series);
    auto got = co_await reader.read();
    delivered = reader.delivered();
    co_return got;
  }
  DecryptingSink frames(path.env, *places, sink, options);
  CO_TRY(range, co_await frames.start());
  const GetOptions stored{
      .offset = range.offset, .length = range.length, .trace = options.trace, .hold = options.hold};
  FileReader reader(path, places, frames, stored, series);
  auto got = co_await reader.read();
  delivered = frames.delivered();
  if (!got) co_return got;
  if (!frames.done()) co_return fail(Code::kCorrupt, "the encrypted file lacks its last frames");
  got->bytes = delivered;
  got->rebuilt_bytes = std::min(got->rebuilt_bytes, delivered);
  co_return got;
}

}  // namespace dogfs::nodes
