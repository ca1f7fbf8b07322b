#pragma once
// NullMount: the baseline for directory tree workloads on a mount. A plain FUSE program keeps all
// files in its memory. For each change of a name, and each close after a write, it waits for one
// commit of a minimal replicated log (NullGroup). It sends no query, and none of a file's bytes.
// Owned by the benchmark.

#include <filesystem>
#include <memory>
#include <utility>

#include <sys/types.h>

#include "core/base/error.h"
#include "tools/bench/metadata/null_group.h"

namespace dogfs::tool {

class NullMount {
 public:
  // Creates and mounts the directory, which needs the right to call mount(2). Forks, so call it
  // before any thread starts.
  static Result<std::unique_ptr<NullMount>> start(const std::filesystem::path& directory);
  NullMount(const NullMount&) = delete;
  NullMount& operator=(const NullMount&) = delete;
  ~NullMount();  // unmounts

  const std::filesystem::path& path() const { return path_; }

 private:
  NullMount(NullGroup group, std::filesystem::path path)
      : group_(std::move(group)), path_(std::move(path)) {}

  const NullGroup group_;
  const std::filesystem::path path_;
  pid_t process_ = 0;
};

}  // namespace dogfs::tool
