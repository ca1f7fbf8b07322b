#pragma once
// DiskGate: stands between real servers and their disks, and fails, slows or holds their
// operations. The servers are unchanged: a filter makes the kernel ask this process before each of
// their system calls on files (seccomp_unotify(2), Linux 5.5). Calls may come from any thread; one
// thread of its own answers the kernel.

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/error.h"
#include "core/base/random.h"

struct seccomp_notif;

namespace dogfs::tool {

class DiskGate {
 public:
  // A byte of a file that cannot be read until it is written over.
  struct BadSector {
    uint64_t inode = 0;
    uint64_t offset = 0;
  };
  // The faults currently injected into the disks of one server.
  struct DiskBehaviour {
    uint64_t errors_per_million = 0;
    uint64_t syncs_to_fail = 0;  // how many of the next file syncs fail
    uint64_t slow_factor = 1;
    int stalls = 0;                      // the number of active faults that hang all operations
    std::optional<size_t> dead_disk;     // the index of a disk whose operations all fail
    std::optional<uint64_t> trap_after;  // hold all operations after this many more
    std::vector<BadSector> bad_sectors;
  };

  explicit DiskGate(Random random) : random_(random) {}
  ~DiskGate();
  DiskGate(const DiskGate&) = delete;
  DiskGate& operator=(const DiskGate&) = delete;

  // Puts the process that `start` launches behind the gate, as `server` with its data in `disks`.
  // kUnsupported: the kernel lacks seccomp notifications. Other errors come from `start`.
  Result<void> start_gated(const std::string& server, std::vector<std::filesystem::path> disks,
                           const std::function<Result<void>()>& start);
  void change(const std::string& server, const std::function<void(DiskBehaviour&)>& how);
  void heal_all();
  // The number of operations that failed or waited so far.
  uint64_t effects();

 private:
  using Clock = std::chrono::steady_clock;
  struct Server {
    std::vector<std::filesystem::path> disks;
    DiskBehaviour trouble;
  };
  struct Held {
    int listener = -1;
    uint64_t id = 0;
    Clock::time_point until;
  };

  void serve(const std::stop_token& stop);
  void receive(int listener);
  // The errno for the call, 0 to let it pass now, or nothing if it is held.
  std::optional<int> errno_for_call(int listener, const seccomp_notif& call);
  void release_due();

  std::mutex mutex_;
  Random random_;
  std::map<std::string, Server> servers_;
  std::map<int, std::string> listeners_;  // maps seccomp listener descriptors to server names
  std::vector<Held> held_;
  uint64_t effects_ = 0;
  std::jthread thread_;
};

}  // namespace dogfs::tool
