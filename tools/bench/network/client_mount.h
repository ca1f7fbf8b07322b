#pragma once
// ClientMount: `dogfs mount` on the client's host of a NetworkFixture, which outlives it. Only this
// program and its children see the mount. The destructor ends the process and unmounts, also after
// an interruption.

#include <filesystem>
#include <optional>

#include "tools/bench/network/network_fixture.h"
#include "tools/dogfs/local_cluster/server_process.h"

namespace dogfs::tool {

class ClientMount {
 public:
  // kDenied: this user cannot open /dev/fuse.
  static Result<void> check_fuse_available();

  // `home` exists, and gets the log and the mount point.
  ClientMount(NetworkFixture& scene, const std::filesystem::path& home)
      : scene_(scene), path_(home / "mount"), process_(home) {}
  ~ClientMount();
  ClientMount(const ClientMount&) = delete;
  ClientMount& operator=(const ClientMount&) = delete;

  // Returns when the mount serves. kIo: its process ended.
  Result<void> start();
  const std::filesystem::path& path() const { return path_; }
  std::optional<int> pid() const { return process_.running(); }

 private:
  bool mounted() const;

  NetworkFixture& scene_;
  const std::filesystem::path path_;
  ServerProcess process_;
};

}  // namespace dogfs::tool
