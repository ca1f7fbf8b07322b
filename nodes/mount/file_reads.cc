#include "nodes/mount/file_reads.h"

#include "core/base/outcome.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/read/file_places.h"
#include "nodes/client/read/file_reader.h"
#include "nodes/mount/errors.h"

namespace dogfs::mount {
namespace {

constexpr uint64_t kLocatedBytes = 8 * limits::kMiB;
// The limit on read attempts that return no byte because others keep changing the file.
constexpr int kReadAttemptsMax = 16;
constexpr Duration kReadPause = 200ms;

// Returns nothing if the cluster has to be asked.
std::optional<MountResult<uint64_t>> seek_in_known_pieces(const Inode& inode, uint64_t offset,
                                                          bool to_data) {
  const metadata::InodeStatus& status = *inode.status;
  if (status.appending) return std::nullopt;
  if (offset >= status.length) return refuse(ENXIO);
  if (status.data_bytes == status.length) return to_data ? offset : status.length;
  while (offset < status.length) {
    const auto piece =
        inode.open && inode.open->places ? inode.open->places->known_piece(offset) : nullptr;
    if (!piece) return std::nullopt;
    if (piece->is_hole != to_data) return offset;
    offset = piece->plain.offset + piece->plain.length;
  }
  return to_data ? refuse(ENXIO) : MountResult<uint64_t>(status.length);
}

}  // namespace

metadata::FileRange FileReads::range_to_locate(uint64_t offset) { return {offset, kLocatedBytes}; }

FileReads::Places FileReads::places_of(metadata::FileLocation location) const {
  nodes::ReadPath& reads = parts_.client.read_path();
  reads.last_places.remember(nodes::location_cache_key(location.file), location, parts_.env.now());
  return std::make_shared<nodes::FilePlaces>(reads, parts_.puts.session, std::move(location),
                                             UINT64_MAX);
}

void FileReads::remember(Inode& inode, metadata::InodeFound found) {
  if (inode.open && found.location && found.status.changes == inode.status->changes)
    inode.open->places = places_of(*std::move(found.location));
}

Task<MountResult<FileReads::Places>> FileReads::locate(InodePointer inode, uint64_t offset,
                                                       uint64_t* contents) {
  CO_TRY(found, co_await calls_.inspect(inode, {.locate = range_to_locate(offset)}));
  if (contents != nullptr) *contents = found.status.contents;
  Places places;
  if (found.location) {
    places = places_of(*std::move(found.location));
  } else {
    // The file is being appended to, and only a chunk server knows its end.
    const metadata::LocateQuery query{
        .file = inode->file, .offset = offset, .opening = found.opening};
    auto opened = co_await nodes::FilePlaces::open(parts_.client.read_path(), parts_.puts.session,
                                                   query, {}, nodes::TailWait::kWhileServersLive);
    if (!opened) co_return calls_.failure(inode->path(), opened.error());
    places = *std::move(opened);
  }
  if (inode->open && found.status.changes == inode->status->changes) inode->open->places = places;
  co_return places;
}

// If the file changes during the read, the read continues in the new content.
Task<MountResult<FileReads::Committed>> FileReads::read_committed(InodePointer inode,
                                                                  metadata::FileRange range) {
  Instant deadline = parts_.env.now() + parts_.options.timeout;
  Committed out;
  if (const Buffer* own = parts_.written.find(*inode->status);
      own != nullptr && parts_.inodes.is_leased(*inode)) {
    out.file_length = own->size();
    if (range.offset < own->size())
      out.bytes.push_back(
          own->slice(range.offset, std::min(range.length, own->size() - range.offset)));
    co_return out;
  }
  nodes::BuffersSink sink(out.bytes);
  Places places = inode->open->places;
  for (int attempts = 1;; ++attempts) {
    if (!places) {
      if (attempts == 1)
        parts_.client.read_path().prefetch_likely_range(nodes::location_cache_key(inode->file),
                                                        {range.offset, range.length}, 0);
      CO_TRY(located, co_await locate(inode, range.offset));
      places = std::move(located);
    }
    uint64_t delivered = 0;
    const auto got = co_await nodes::read_plain_bytes(
        parts_.client.read_path(), places, sink, {.offset = range.offset, .length = range.length},
        delivered);
    range = {range.offset + delivered, range.length - delivered};
    out.file_length = std::max(places->plain_length(), out.bytes.empty() ? 0 : range.offset);
    if (got) co_return out;
    if (delivered > 0) {
      attempts = 0;
      deadline = parts_.env.now() + parts_.options.timeout;
    }
    if (inode->open && inode->open->places == places) inode->open->places = nullptr;
    // The kernel's readahead must not wait for an open block. After the error it asks page by page.
    if (places->unknown_end() && delivered >= parts_.options.page_bytes) co_return refuse(EIO);
    places = nullptr;
    const Error& error = got.error();
    if (error.is(Code::kInvalid)) co_return refuse(EACCES);  // the file needs a customer key
    const bool is_outage = outcome_of(error).remedy == Remedy::kRepeat;
    const int most = is_transient(error) ? kReadAttemptsMax : 2;
    if (parts_.env.now() >= deadline || (!is_outage && attempts >= most)) {
      co_return calls_.failure(inode->path(), error);
    }
    if (is_outage) co_await parts_.env.sleep(kReadPause);
  }
}

// Copies the dirty bytes before reading the committed bytes, so that a concurrent commit hides
// none. A commit that ended earlier has already dropped the cached locations.
Task<MountResult<std::vector<Buffer>>> FileReads::read(InodePointer inode,
                                                       metadata::FileRange range) {
  while (!budget_.has_space(range.length)) co_await budget_.wait();
  struct Taken {
    BufferBudget& budget;
    size_t bytes;
    ~Taken() { budget.give_back(bytes); }
  } const taken{budget_, range.length};
  budget_.take(range.length);

  DirtyRanges dirty;
  uint64_t dirty_end = 0;
  for (const BatchPointer& batch : inode->open->batches) {
    if (batch->appends) continue;
    batch->bytes.copy_to(dirty, range);
    dirty_end = std::max(dirty_end, batch->bytes.end());
  }
  if (dirty.ranges() == std::vector{range}) co_return dirty.buffers();
  CO_TRY(committed, co_await read_committed(inode, range));
  if (dirty.empty() && dirty_end <= committed.file_length) co_return std::move(committed.bytes);

  const uint64_t end = std::min(range.end(), std::max(committed.file_length, dirty_end));
  auto memory = MutableBuffer::zeroed(end - std::min(end, range.offset));
  auto next = memory.span().begin();
  for (const Buffer& bytes : committed.bytes) next = std::ranges::copy(bytes.view(), next).out;
  dirty.overlay_onto(memory.span(), range.offset);
  co_return std::vector{std::move(memory).freeze()};
}

Task<MountResult<FileReads::Version>> FileReads::read_version(
    InodePointer inode, std::vector<metadata::FileRange> ranges) {
  Version out;
  CO_TRY(places, co_await locate(inode, ranges.front().offset, &out.contents));
  nodes::BuffersSink sink(out.bytes);
  for (const metadata::FileRange& range : ranges) {
    uint64_t delivered = 0;
    const auto got = co_await nodes::read_plain_bytes(
        parts_.client.read_path(), places, sink, {.offset = range.offset, .length = range.length},
        delivered);
    if (!got || delivered != range.length) co_return refuse(EAGAIN);
  }
  co_return out;
}

Task<MountResult<uint64_t>> FileReads::seek(InodePointer inode, uint64_t offset, bool to_data) {
  if (parts_.inodes.is_fresh(*inode))
    if (auto known = seek_in_known_pieces(*inode, offset, to_data)) co_return *known;
  for (;;) {
    CO_TRY(found, co_await calls_.inspect(inode, {.locate = {{offset, limits::kFileBytesMax}}}));
    remember(*inode, found);
    const metadata::InodeStatus& status = found.status;
    if (offset >= status.length) co_return refuse(ENXIO);
    if (status.data_bytes == status.length || !found.location || found.location->pieces.empty())
      co_return to_data ? offset : status.length;
    for (const metadata::LocatedPiece& piece : found.location->pieces) {
      if (piece.is_hole() != to_data) co_return std::max(offset, piece.offset);
      offset = piece.offset + piece.length;
    }
    if (offset == status.length && !to_data) co_return offset;
  }
}

}  // namespace dogfs::mount
