#pragma once
// NullGroup: a minimal replicated log, as the latency baseline for single writes and reads. A
// leader and two followers, each a plain process that appends to a file. The leader echoes an entry
// when it and one follower have synced it, and a query when one follower has echoed it. There is no
// state, checksum or election. It serves one connection, and one request, at a time. Owned by the
// benchmark.

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <utility>
#include <vector>

#include <sys/types.h>

#include "tools/bench/load.h"

namespace dogfs::tool {

class NullGroup {
 public:
  // A request has kRequestBytes, and begins with its kind.
  static constexpr size_t kRequestBytes = 128;
  enum class Kind : char { kEntry = 'e', kQuery = 'q' };

  // Forks the replicas, so call it before any thread starts. The directory must exist.
  static Result<NullGroup> start(const std::filesystem::path& directory);
  NullGroup(NullGroup&& other) noexcept
      : processes_(std::exchange(other.processes_, {})), port_(other.port_) {}
  NullGroup& operator=(NullGroup&&) = delete;
  ~NullGroup();  // ends the processes; the files stay

  // Connects a load generator for requests of this kind. Run it with one request in flight.
  Result<Load> load(Kind kind) const;
  Address address() const { return {"127.0.0.1", port_}; }
  const std::vector<pid_t>& processes() const { return processes_; }

 private:
  NullGroup() = default;
  std::vector<pid_t> processes_;
  uint16_t port_ = 0;
};

}  // namespace dogfs::tool
