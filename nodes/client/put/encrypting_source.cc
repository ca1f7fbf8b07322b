#include "nodes/client/put/encrypting_source.h"

#include "core/encryption/frames.h"
#include "core/env/compute.h"

namespace dogfs::nodes {
namespace {

Task<Buffer> seal_run(Env& env, crypto::Key key, encryption::FrameRun run,
                      std::vector<Buffer> pieces, std::string prefix) {
  size_t bytes = 0;
  for (const Buffer& piece : pieces) bytes += piece.size();
  auto seal = [key, run, pieces = std::move(pieces), prefix = std::move(prefix)] {
    return encryption::seal_frames(key, run, pieces, prefix);
  };
  if (bytes < kOffloadedCipherBytesMin) co_return seal();
  co_return co_await offload(env, bytes, std::move(seal));
}

}  // namespace

Task<Buffer> encrypt_whole(Env& env, encryption::DataKey key, Buffer plain) {
  if (plain.empty()) co_return plain;
  std::string header =
      encryption::encode_header({key.reference, static_cast<uint32_t>(plain.size())});
  co_return co_await seal_run(env, key.key, {.ends = true}, {std::move(plain)}, std::move(header));
}

EncryptingSource::EncryptingSource(Env& env, encryption::DataKey key, Buffer head,
                                   ByteSource* plain)
    : env_(env), key_(std::move(key)), source_(plain) {
  plain_.push(std::move(head));
}

Task<Result<Buffer>> EncryptingSource::read(size_t max) {
  if (stored_.size() < max)
    CO_TRY_VOID(co_await encrypt((max - stored_.size() - 1) / metadata::kStoredFrameBytes + 1));
  Buffer piece = stored_.slice(0, std::min(max, stored_.size()));
  stored_ = stored_.suffix(piece.size());
  co_return piece;
}

// Reads one byte more than `frames` hold, to learn whether the last of them ends the segment.
Task<Result<void>> EncryptingSource::encrypt(uint64_t frames) {
  const size_t wanted = frames * metadata::kPlainFrameBytes;
  while (source_ != nullptr && plain_.size() <= wanted) {
    CO_TRY(piece, co_await source_->read(wanted + 1 - plain_.size()));
    if (piece.empty()) source_ = nullptr;
    plain_.push(std::move(piece));
  }
  const size_t bytes = std::min(wanted, plain_.size());
  if (bytes == 0) co_return Result<void>();
  const encryption::FrameRun run{.first = next_frame_, .ends = bytes == plain_.size()};
  std::string prefix =
      run.first == 0 ? encryption::encode_header({key_.reference}) : std::string(stored_.text());
  next_frame_ += metadata::frame_count(bytes);
  stored_ = co_await seal_run(env_, key_.key, run, plain_.take(bytes), std::move(prefix));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
