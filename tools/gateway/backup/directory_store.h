#pragma once
// DirectoryStore: a Store in a local directory, which the first put makes if its parent exists. An
// object is written in the folder `partial`, synced and renamed. Calls run on the compute pool.

#include <string>
#include <vector>

#include "core/env/env.h"
#include "nodes/backup/store/store.h"

namespace dogfs::tool {

class DirectoryStore final : public backup::Store {
 public:
  DirectoryStore(Env& env, std::string directory) : env_(env), directory_(std::move(directory)) {}

  Task<Result<void>> put(std::string name, Buffer bytes) override;
  Task<Result<Buffer>> get(std::string name, backup::ObjectRange range) override;
  Task<Result<std::vector<backup::StoredObject>>> list(std::string folder) override;
  Task<Result<void>> remove(std::string name) override;

 private:
  Env& env_;
  const std::string directory_;
};

}  // namespace dogfs::tool
