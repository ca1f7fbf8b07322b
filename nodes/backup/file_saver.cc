#include "nodes/backup/file_saver.h"

#include <algorithm>
#include <vector>

#include "nodes/client/open_file.h"

namespace dogfs::backup {
namespace {

using Holes = std::vector<metadata::FileRange>;

// A file of more chunks gets chunks of eight times the size, which keeps the index small.
constexpr uint64_t kSmallChunksMax = 1024;

// Cuts at multiples of the chunk size within the file, so a filled hole moves no later cut.
class ChunkSink final : public nodes::ByteSink {
 public:
  ChunkSink(const FileSaver& saver, Record& record)
      : saver_(saver),
        blobs_(record.blobs),
        size_(saver.chunk_bytes *
              (record.image.length / saver.chunk_bytes > kSmallChunksMax ? 8 : 1)) {}

  void seek(uint64_t offset) { offset_ = offset; }
  uint64_t taken() const { return taken_; }

  Task<Result<void>> write(Buffer bytes) override {
    saver_.observer.advances(bytes.size());
    taken_ += bytes.size();
    while (!bytes.empty()) {
      if (std::exchange(chunk_, offset_ / size_) != offset_ / size_) CO_TRY_VOID(co_await flush());
      const size_t length = std::min(bytes.size(), size_ - offset_ % size_);
      pieces_.push_back(bytes.slice(0, length));
      bytes = bytes.suffix(length);
      offset_ += length;
    }
    co_return Result<void>();
  }

  Task<Result<void>> flush() {
    if (pieces_.empty()) co_return Result<void>();
    Buffer chunk = Buffer::join(std::exchange(pieces_, {}));
    CO_TRY(id, co_await saver_.packs.add(BlobKind::kData, std::move(chunk)));
    blobs_.push_back(id);
    co_return Result<void>();
  }

 private:
  const FileSaver& saver_;
  std::vector<BlobId>& blobs_;
  const uint64_t size_;
  uint64_t offset_ = 0;
  uint64_t chunk_ = 0;
  uint64_t taken_ = 0;
  std::vector<Buffer> pieces_;
};

void keep_largest_holes(Holes& holes) {
  if (holes.size() <= metadata::kImageHolesMax) return;
  std::ranges::sort(holes, {},
                    [](const auto& hole) { return std::pair(~hole.length, hole.offset); });
  holes.resize(metadata::kImageHolesMax);
  std::ranges::sort(holes, {}, &metadata::FileRange::offset);
}

Task<Result<Holes>> holes_of(nodes::Client& client, metadata::ImageFound file) {
  Holes holes;
  for (uint64_t offset = 0; file.has_holes && offset < file.image.length;) {
    CO_TRY(location, co_await client.locate(file.file, offset));
    if (location.pieces.empty()) break;
    for (const metadata::LocatedPiece& piece : location.pieces) {
      const uint64_t begin = std::exchange(offset, piece.offset + piece.length);
      if (!piece.is_hole()) continue;
      if (holes.empty() || holes.back().end() != begin) holes.push_back({begin, 0});
      holes.back().length += offset - begin;
    }
    if (holes.size() > 2 * metadata::kImageHolesMax) keep_largest_holes(holes);
  }
  keep_largest_holes(holes);
  co_return holes;
}

// Without these two members of the location, the client does not decrypt.
Task<Result<void>> read_as_stored(nodes::Client& client, metadata::FileHandle file,
                                  ChunkSink& sink) {
  CO_TRY(location, co_await client.locate(file, 0));
  location.plain_length.reset();
  location.segments.clear();
  CO_TRY_VOID(co_await client.get("/", sink, {.location = std::move(location)}));
  co_return Result<void>();
}

Task<Result<void>> read_around_holes(nodes::Client& client, metadata::FileHandle file,
                                     metadata::EntryImage image, ChunkSink& sink) {
  CO_TRY(opened, co_await client.open("/", {.file = file}));
  for (size_t i = 0; i <= image.holes.size(); ++i) {
    const uint64_t begin = i == 0 ? 0 : image.holes[i - 1].end();
    const uint64_t end = i == image.holes.size() ? image.length : image.holes[i].offset;
    sink.seek(begin);
    if (begin < end) CO_TRY_VOID(co_await opened->read(begin, end - begin, sink));
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> FileSaver::save(metadata::ImageFound file, Record& record) const {
  record.blobs.clear();
  CO_TRY(holes, co_await holes_of(client, file));
  record.image.holes = std::move(holes);
  ChunkSink sink(*this, record);
  if (record.image.customer_segments.empty())
    CO_TRY_VOID(co_await read_around_holes(client, file.file, record.image, sink));
  else
    CO_TRY_VOID(co_await read_as_stored(client, file.file, sink));
  if (sink.taken() != record.image.data_bytes())
    co_return fail(Code::kCorrupt, "the cluster gave {} of its {} bytes", sink.taken(),
                   record.image.data_bytes());
  for (const metadata::FileRange& hole : record.image.holes) observer.advances(hole.length);
  co_return co_await sink.flush();
}

}  // namespace dogfs::backup
