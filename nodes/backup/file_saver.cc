#include "nodes/backup/file_saver.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "nodes/client/open_file.h"
#include "nodes/client/procedures/file_holes.h"

namespace dogfs::backup {
namespace {

using procedures::holes_of;

// A file of more chunks gets chunks of eight times the size, which keeps the index small.
constexpr uint64_t kSmallChunksMax = 1024;

// Splits a file into chunks at fixed file offsets, so that filling a hole shifts no later chunk.
class ChunkSink final : public nodes::ByteSink {
 public:
  using Consumer = std::function<Task<Result<void>>(Buffer)>;
  ChunkSink(uint64_t chunk_bytes, const metadata::EntryImage& image, Consumer consume)
      : consume_(std::move(consume)),
        size_(chunk_bytes * (image.length / chunk_bytes > kSmallChunksMax ? 8 : 1)) {}

  void seek(uint64_t offset) { offset_ = offset; }
  uint64_t taken() const { return taken_; }

  Task<Result<void>> write(Buffer bytes) override {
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
    co_return co_await consume_(Buffer::join(std::exchange(pieces_, {})));
  }

 private:
  const Consumer consume_;
  const uint64_t size_;
  uint64_t offset_ = 0;
  uint64_t chunk_ = 0;
  uint64_t taken_ = 0;
  std::vector<Buffer> pieces_;
};

// Reads a file without decrypting it, by clearing the encryption fields of its location.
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

Task<Result<void>> read_into_chunks(nodes::Client& client, metadata::FileHandle file,
                                    metadata::EntryImage image, ChunkSink& sink) {
  if (image.customer_segments.empty())
    CO_TRY_VOID(co_await read_around_holes(client, file, image, sink));
  else
    CO_TRY_VOID(co_await read_as_stored(client, file, sink));
  if (sink.taken() != image.data_bytes())
    co_return fail(Code::kCorrupt, "the cluster gave {} of its {} bytes", sink.taken(),
                   image.data_bytes());
  co_return co_await sink.flush();
}

Task<Result<void>> save_chunk(FileSaver saver, Record& record, Buffer chunk) {
  saver.observer.advances(chunk.size());
  CO_TRY(id, co_await saver.packs.add(BlobKind::kData, std::move(chunk)));
  record.blobs.push_back(id);
  co_return Result<void>();
}

Task<Result<void>> expect_saved_chunk(bool is_equal) {
  if (!is_equal) co_return fail(Code::kPrecondition, "the file has other bytes than the backup");
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> FileSaver::save(metadata::ImageFound file, Record& record) const {
  record.blobs.clear();
  CO_TRY(holes, co_await holes_of(client, file));
  record.image.holes = std::move(holes);
  ChunkSink sink(chunk_bytes, record.image,
                 [&](Buffer chunk) { return save_chunk(*this, record, std::move(chunk)); });
  CO_TRY_VOID(co_await read_into_chunks(client, file.file, record.image, sink));
  for (const metadata::FileRange& hole : record.image.holes) observer.advances(hole.length);
  co_return Result<void>();
}

Task<Result<void>> check_saved_bytes(Repository& repository, nodes::Client& client,
                                     metadata::ImageFound file, Record record) {
  if (record.image.type != metadata::FileType::kRegular) co_return Result<void>();
  // The length in an image does not count the records of an open append block.
  CO_TRY(end, co_await client.locate(file.file, std::max<uint64_t>(record.image.length, 1) - 1));
  if (std::ranges::any_of(end.blocks, &metadata::LocatedBlock::open_end))
    co_return fail(Code::kPrecondition, "the file is being appended to");
  CO_TRY(holes, co_await holes_of(client, file));
  if (holes != record.image.holes)
    co_return fail(Code::kPrecondition, "the file has other holes than the backup");
  if (record.image.data_bytes() == 0) co_return Result<void>();
  auto next = record.blobs.begin();
  ChunkSink sink(repository.options().chunk_bytes, record.image, [&](Buffer chunk) {
    if (next == record.blobs.end()) return expect_saved_chunk(false);
    return expect_saved_chunk(*next++ == repository.sealer().id_of(chunk.text()));
  });
  co_return co_await read_into_chunks(client, file.file, record.image, sink);
}

}  // namespace dogfs::backup
