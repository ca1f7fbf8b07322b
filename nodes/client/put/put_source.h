#pragma once
// PutSource: the caller's ByteSource as a put reads it: whole if it is small, else in batches, and
// encrypted once the put has a key. Owned by one PendingPut; one thread.

#include <optional>
#include <vector>

#include "nodes/client/put/encrypting_source.h"
#include "nodes/client/put/put_parts.h"

namespace dogfs::nodes {

class PutSource {
 public:
  PutSource(const PutParts& parts, ByteSource& source)
      : env_(parts.env), copied_bytes_(parts.copied_bytes), source_(&source) {}
  PutSource(const PutSource&) = delete;
  PutSource& operator=(const PutSource&) = delete;

  // Returns the whole source if it ends within `limit`. Otherwise returns nothing, and keeps the
  // bytes read for the next batch.
  Task<Result<std::optional<Buffer>>> read_small(size_t limit);
  // At least `batch_bytes`, unless the source ends; empty at its end.
  Task<Result<Buffer>> read_batch(size_t batch_bytes);
  // Pushes bytes back, so that the next read_batch() returns them first.
  void carry(Buffer bytes) { carried_ = std::move(bytes); }

  // Encrypts all batches, including bytes that were already read. Call it before the first batch.
  void encrypt(encryption::DataKey key);
  bool is_encrypted() const { return encrypting_.has_value(); }
  // How many of the caller's bytes are in the first `stored_bytes` of the batches.
  uint64_t plain_bytes(uint64_t stored_bytes) const;

  // Converts `error` into the error of a put that has certainly published nothing.
  Error refusal(const Error& error) const;

 private:
  Task<Result<Buffer>> read_piece(size_t max);
  Buffer join(const std::vector<Buffer>& pieces, size_t bytes) const;

  Env& env_;
  uint64_t& copied_bytes_;
  ByteSource* source_;
  std::optional<EncryptingSource> encrypting_;  // if set, source_ points to it
  std::optional<Buffer> carried_;               // bytes read that did not fit in the previous block
  bool read_whole_ = false;                     // the source ended within the limit for small files
  bool source_failed_ = false;                  // a read of the source failed, which ends the put
};

}  // namespace dogfs::nodes
