#pragma once
// StagedDisks: data directories that can be full. Each is a tmpfs(5), which is resized to what it
// holds. The mounts are in a namespace of this process and its children, and their files go when
// this is destroyed.

#include <filesystem>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

class StagedDisks {
 public:
  StagedDisks() = default;
  ~StagedDisks();
  StagedDisks(const StagedDisks&) = delete;
  StagedDisks& operator=(const StagedDisks&) = delete;

  // Mounts a tmpfs. Call it after StagedNetwork::make, which gains the rights, and before any
  // thread or server starts.
  Result<void> mount(const std::filesystem::path& directory);
  static Result<void> set_full(const std::filesystem::path& directory, bool full);

 private:
  std::vector<std::filesystem::path> mounted_;
};

}  // namespace dogfs::tool
