#pragma once
// How the bytes of objects come to be where their key says: out of a request, or from another
// object. What uploads of parts and of whole objects share.

#include <optional>
#include <string>

#include "nodes/gateway/objects/object_body.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

struct StoreRequest {
  std::string path;
  Labels labels;
  WriteCondition condition;
  NewVersion version;
  bool in_blocks = false;  // as of PutOptions
};
// Stores the body with its digests as labels. A body that is not what was promised leaves nothing.
Task<s3::Result<>> store(S3Call& call, ObjectBody& body, StoreRequest request);
// The header of an answer that confirms the checksum.
void add_checksum(const ObjectBody& body, http::Headers& headers);

// What the header x-amz-copy-source names, if its conditions hold.
struct CopySource {
  std::string bucket;
  std::string key;
  FoundObject object;
};
Task<s3::Result<CopySource>> find_copy_source(S3Call& call);
// The object of the call, afterwards.
Task<s3::Result<metadata::Attributes>> copy(S3Call& call, CopySource& source, Labels labels,
                                            WriteCondition condition, NewVersion version);

// Another source, whose bytes are digested on their way.
class SummedSource final : public ByteSource {
 public:
  SummedSource(Env& env, ByteSource& source)
      : env_(env), source_(source), sum_(s3::Digest::make(s3::Algorithm::kMd5)) {}
  Task<Result<Buffer>> read(size_t max) override;
  // In hexadecimal, once all was read.
  const std::string& md5() const { return md5_; }

 private:
  Env& env_;
  ByteSource& source_;
  std::shared_ptr<s3::Digest> sum_;
  std::string md5_;
};

// The bytes of a part of a file, as a source.
class FileSource final : public ByteSource {
 public:
  FileSource(Client& client, metadata::FileHandle file, uint64_t offset, uint64_t length)
      : client_(client), file_(file), offset_(offset), left_(length) {}
  Task<Result<Buffer>> read(size_t max) override;

 private:
  Client& client_;
  const metadata::FileHandle file_;
  uint64_t offset_;
  uint64_t left_;
};

}  // namespace dogfs::nodes
