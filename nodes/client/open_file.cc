#include "nodes/client/open_file.h"

#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/read/file_reader.h"

namespace dogfs::nodes {

OpenFile::OpenFile(ReadPath& path, std::shared_ptr<FilePlaces> places,
                   std::shared_ptr<Event> closed, std::string customer_key)
    : path_(path),
      places_(std::move(places)),
      closed_(std::move(closed)),
      customer_key_(std::move(customer_key)) {}

OpenFile::~OpenFile() {
  if (closed_) closed_->set();
}

metadata::FileHandle OpenFile::file() const { return places_->file(); }

uint64_t OpenFile::length() const {
  return places_->plain_length() + (places_->unknown_end() ? 1 : 0);
}

// For an inline file the leader sends the bytes but no content id, so their hash serves as the id.
uint64_t OpenFile::contents() const {
  const uint64_t named = places_->hold_request().contents;
  return named != 0 ? named : Digest().add(places_->head().text()).value();
}

LogIndex OpenFile::position() const { return places_->position(); }

Task<Result<Buffer>> OpenFile::read(uint64_t offset, size_t length) {
  std::vector<Buffer> pieces;
  BuffersSink sink(pieces);
  CO_TRY_VOID(co_await read(offset, length, sink));
  co_return Buffer::join(pieces);
}

Task<Result<GetResult>> OpenFile::read(uint64_t offset, uint64_t length, ByteSink& sink) {
  const GetOptions range{.offset = offset, .length = length, .customer_key = customer_key_};
  uint64_t delivered = 0;
  co_return co_await read_plain_bytes(path_, places_, sink, range, delivered);
}

}  // namespace dogfs::nodes
