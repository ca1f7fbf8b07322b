#pragma once
// The holes of a sparse file, and the data around them, for backups and restores. One thread;
// errors are those of the Client.

#include <memory>
#include <vector>

#include "nodes/client/client.h"
#include "nodes/client/open_file.h"

namespace dogfs::procedures {

using Holes = std::vector<metadata::FileRange>;

// The kImageHolesMax largest holes, ascending. Errors of Client::locate().
Task<Result<Holes>> holes_of(nodes::Client& client, metadata::ImageFound file);

// The data of a file without the holes of its image. A file with a customer's key stays encrypted.
class StoredBytes final : public nodes::ByteSource {
 public:
  // The client and the image outlive the source.
  StoredBytes(nodes::Client& client, metadata::FileHandle file, const metadata::EntryImage& image)
      : client_(client), file_(file), image_(image) {}
  Task<Result<Buffer>> read(size_t max) override;

 private:
  nodes::Client& client_;
  const metadata::FileHandle file_;
  const metadata::EntryImage& image_;
  std::unique_ptr<nodes::OpenFile> opened_;
  uint64_t offset_ = 0;
  size_t next_hole_ = 0;
};

}  // namespace dogfs::procedures
