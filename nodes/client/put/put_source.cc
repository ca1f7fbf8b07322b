#include "nodes/client/put/put_source.h"

#include <utility>

#include "core/base/outcome.h"

namespace dogfs::nodes {

// Nothing was published, whatever became of the failed step, so the result is never kUnknown.
// Otherwise an error of the caller's source keeps its code.
Error PutSource::refusal(const Error& error) const {
  const bool lost = error.is(Code::kNotFound) && !source_failed_;
  return without_doubt(lost ? error.as(Code::kUnavailable) : error).in("nothing was stored");
}

Buffer PutSource::join(const std::vector<Buffer>& pieces, size_t bytes) const {
  if (pieces.size() > 1) copied_bytes_ += bytes;
  return Buffer::join(pieces);
}

Task<Result<Buffer>> PutSource::read_piece(size_t max) {
  auto piece = co_await source_->read(max);
  source_failed_ = !piece;
  if (piece && piece->size() > max)
    co_return fail(Code::kInvalid, "the source gave {} bytes, {} were asked for", piece->size(),
                   max);
  co_return piece;
}

Task<Result<std::optional<Buffer>>> PutSource::read_small(size_t limit) {
  std::vector<Buffer> pieces;
  size_t bytes = 0;
  while (bytes <= limit) {
    CO_TRY(piece, co_await read_piece(limit + 1 - bytes));
    read_whole_ = piece.empty();
    if (read_whole_) co_return bytes == 0 ? Buffer() : join(pieces, bytes);
    bytes += piece.size();
    pieces.push_back(std::move(piece));
  }
  carried_ = join(pieces, bytes);
  co_return std::nullopt;
}

Task<Result<Buffer>> PutSource::read_batch(size_t batch_bytes) {
  std::vector<Buffer> pieces;
  size_t bytes = 0;
  if (carried_) {
    bytes = carried_->size();
    pieces.push_back(*std::exchange(carried_, std::nullopt));
  }
  while (bytes < batch_bytes) {
    CO_TRY(piece, co_await read_piece(batch_bytes - bytes));
    if (piece.empty()) break;
    bytes += piece.size();
    pieces.push_back(std::move(piece));
  }
  co_return bytes == 0 ? Buffer() : join(pieces, bytes);
}

// A small file may have been encrypted for a pack already, and a key must never encrypt two
// different contents. So a source that has ended is not read again.
void PutSource::encrypt(encryption::DataKey key) {
  Buffer head = std::exchange(carried_, std::nullopt).value_or(Buffer());
  source_ =
      &encrypting_.emplace(env_, std::move(key), std::move(head), read_whole_ ? nullptr : source_);
}

// A count that ends within the tag of a frame is rounded down.
uint64_t PutSource::plain_bytes(uint64_t stored_bytes) const {
  if (!encrypting_) return stored_bytes;
  while (!metadata::plain_bytes_of(stored_bytes)) --stored_bytes;
  return *metadata::plain_bytes_of(stored_bytes);
}

}  // namespace dogfs::nodes
