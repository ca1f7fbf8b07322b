#pragma once
// S3Store: a Store below a prefix of a bucket. It uses PutObject, GetObject, ListObjectsV2 and
// DeleteObject, each call on a connection of its own that later calls use again. It repeats a
// request after a transient failure. The store's words reach errors only quoted.

#include <memory>
#include <string>
#include <vector>

#include "nodes/backup/store/store.h"
#include "nodes/gateway/import/s3_client.h"

namespace dogfs::backup {

struct S3StoreOptions {
  nodes::S3Endpoint endpoint;
  std::string bucket;
  std::string prefix;  // empty, or ends with a slash
};

class S3Store final : public Store {
 public:
  S3Store(Env& env, S3StoreOptions options) : env_(env), options_(std::move(options)) {}

  Task<Result<void>> put(std::string name, Buffer bytes) override;
  Task<Result<Buffer>> get(std::string name, ObjectRange range) override;
  Task<Result<std::vector<StoredObject>>> list(std::string folder) override;
  Task<Result<void>> remove(std::string name) override;

 private:
  Task<Result<nodes::S3Answer>> ask(nodes::S3Request request);
  std::string path_of(const std::string& name) const;

  Env& env_;
  const S3StoreOptions options_;
  std::vector<std::unique_ptr<nodes::S3Client>> idle_;
  bool answers_ = false;  // a store that has never answered is given up sooner
};

}  // namespace dogfs::backup
