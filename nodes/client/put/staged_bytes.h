#pragma once
// StagedBytes: the bytes of one put, or of one write of a mount, until they are published. It alone
// chooses between inline storage, a pack (a block that small files share) and an upload, encrypts
// the bytes, and writes the blocks. The owner knows the target: it supplies the key, the pack and
// the upload, and then publishes the bytes. One thread; one call at a time, in the order of their
// declarations.

#include <memory>
#include <optional>

#include "nodes/client/lease/lease.h"
#include "nodes/client/put/file_writer.h"

namespace dogfs::nodes {

// How the bytes are stored, in the order in which a writer tries the methods.
enum class StorageMethod : uint8_t { kInline, kPack, kUpload };

class StagedBytes {
 public:
  // The arguments must outlive this object. `options.pack` may be cleared until
  // choose_storage_method().
  StagedBytes(const PutParts& parts, ByteSource& source, const StoreOptions& options)
      : parts_(parts), source_(parts, source), options_(options) {}

  // Reads all of the source, if it is short enough to be inline or packed. Errors of the source.
  // Without this call the bytes are uploaded.
  Task<Result<void>> read_if_small(size_t inline_bytes);
  // The plain bytes, if they were read whole.
  const std::optional<Buffer>& small() const { return small_; }

  // Picks inline, pack or upload. May be repeated with a key if plain inline bytes were refused.
  Task<> choose_storage_method(std::optional<encryption::DataKey> key);
  StorageMethod storage_method() const { return storage_method_; }
  // The bytes for the log entry or the pack, encrypted if there is a key.
  const Buffer& stored() const { return stored_; }
  // Falls back to an upload, after the log entry or the pack refused the bytes.
  void upload_instead() { storage_method_ = StorageMethod::kUpload; }

  // Writes and commits all blocks. The lease is kept until the caller ends it; after an error it is
  // abandoned.
  struct Uploaded {
    WrittenBlocks blocks;
    std::unique_ptr<Lease> lease;
  };
  Task<Result<Uploaded>> upload(metadata::UploadStarted started,
                                std::optional<encryption::DataKey> key);

  const PutSource& source() const { return source_; }

 private:
  bool may_pack() const;

  const PutParts& parts_;
  PutSource source_;
  const StoreOptions& options_;
  size_t inline_bytes_ = 0;
  std::optional<Buffer> small_;
  StorageMethod storage_method_ = StorageMethod::kUpload;
  Buffer stored_;
};

}  // namespace dogfs::nodes
