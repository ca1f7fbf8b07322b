#pragma once
// EncryptingSource: encrypts a source of plain bytes under one data key. Each read returns one full
// buffer, so the writer copies nothing. Made for one put; one thread.

#include "core/encryption/data_keys.h"
#include "core/env/env.h"
#include "nodes/client/api/byte_stream.h"
#include "nodes/client/api/piece_queue.h"

namespace dogfs::nodes {

// Encrypts a small file in one call. A key must never be used for two different contents.
Task<Buffer> encrypt_whole(Env& env, encryption::DataKey key, Buffer plain);

class EncryptingSource final : public ByteSource {
 public:
  // `head` holds the bytes already read from `plain`. `plain` is null if `head` is everything.
  EncryptingSource(Env& env, encryption::DataKey key, Buffer head, ByteSource* plain);

  Task<Result<Buffer>> read(size_t max) override;

 private:
  Task<Result<void>> encrypt(uint64_t frames);

  Env& env_;
  const encryption::DataKey key_;
  ByteSource* source_;  // null once the source has ended
  PieceQueue plain_;
  uint64_t next_frame_ = 0;
  Buffer stored_;  // encrypted, and not yet read
};

}  // namespace dogfs::nodes
