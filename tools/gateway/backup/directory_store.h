#pragma once
// DirectoryStore: a backup store in a local directory, which the first put makes if its parent
// exists. An object is written in the folder `partial`, synced and renamed. Calls run on the
// compute pool.
//
// A disk may be unmounted during a run. So once the marker object `format` has been seen, every
// call fails with kUnavailable while that object is gone.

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
  template <class T, class Call>
  Task<Result<T>> while_mounted(size_t work_bytes, Call call);

  Env& env_;
  const std::string directory_;
  bool has_format_ = false;
};

}  // namespace dogfs::tool
