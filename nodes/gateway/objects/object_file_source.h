#pragma once
// ObjectFileSource: a range of a file, as a source of bytes. Owned by the copy that reads it. An
// error of the cluster is the error of the read. All bytes are of one version, even if a mount
// writes to the file meanwhile.

#include <memory>
#include <optional>

#include "nodes/client/client.h"
#include "nodes/client/open_file.h"

namespace dogfs::nodes {

class ObjectFileSource final : public ByteSource {
 public:
  ObjectFileSource(Client& client, metadata::FileHandle file, uint64_t offset, uint64_t length,
                   std::string customer_key = {})
      : client_(client),
        file_(file),
        customer_key_(std::move(customer_key)),
        offset_(offset),
        left_(length) {}
  // Makes the read fail unless the file still matches `object`: a mount may write after the lookup.
  void expect(std::string bucket, const metadata::ObjectVersion& object);

  // kUnavailable: the file was replaced or changed meanwhile.
  Task<Result<Buffer>> read(size_t max) override;
  // The first read failed because the file may have changed since its lookup.
  bool is_outdated() const { return is_outdated_; }

 private:
  Task<Result<bool>> has_expected_bytes();

  Client& client_;
  const metadata::FileHandle file_;
  const std::string customer_key_;
  uint64_t offset_;
  uint64_t left_;
  metadata::ObjectName name_;
  std::optional<metadata::ObjectVersion> expected_;
  bool is_outdated_ = false;
  std::unique_ptr<OpenFile> opened_;  // opened by the first read
};

}  // namespace dogfs::nodes
