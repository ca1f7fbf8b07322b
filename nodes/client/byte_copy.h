#pragma once
// Copies a file by reading and rewriting its bytes, for when the cluster refuses to share the
// source's blocks. It runs on the client's thread, and the target appears only after the last byte
// is stored.

#include "nodes/client/client.h"
#include "nodes/client/open_file.h"

namespace dogfs::nodes {

// Reads an OpenFile from start to end. The OpenFile must outlive this source.
class OpenFileSource final : public ByteSource {
 public:
  explicit OpenFileSource(OpenFile& file) : file_(file) {}

  Task<Result<Buffer>> read(size_t max) override {
    if (offset_ == file_.length()) co_return Buffer();
    CO_TRY(piece, co_await file_.read(offset_, max));
    offset_ += piece.size();
    co_return piece;
  }

 private:
  OpenFile& file_;
  uint64_t offset_ = 0;
};

// Does the copy as a read and a put, with the same conditions and attributes. The target appears
// whole or not at all. Errors of Client::open() and Client::put().
Task<Result<Changed>> copy_bytes(Client& client, metadata::Copy copy);

// The attributes that a copy to `to` takes from its source: no lock, and no ACL of another bucket.
metadata::InodeAttributes attributes_to_copy(const metadata::Copy& copy,
                                             metadata::InodeAttributes source);

}  // namespace dogfs::nodes
