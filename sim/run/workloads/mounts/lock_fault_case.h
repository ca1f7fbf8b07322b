#pragma once
// LockFaultCase: a process holds a lock on a mount of its own, and then the mount's worker crashes,
// the mount is evicted, or its lease expires. A rival on a second mount may take the lock. The
// outcome of each later call is known, and is checked at once. Call run() only once.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"

namespace dogfs::sim::posix {

class LockFaultCase {
 public:
  enum class Kind : uint8_t { kCrash, kEviction, kExpiryWithRival, kExpiryAlone };
  struct Setting {
    Kind kind;
    nodes::ClientOptions client;
    mount::MountOptions mount;
    Duration claim_silence;
    // The number of elections so far. Each new leader counts the silence of a claim anew.
    std::function<uint64_t()> elections = [] { return uint64_t{0}; };
  };
  LockFaultCase(Env& env, nodes::Client& administrator, MountRecord& record,
                const Setting& setting);

  Task<> run();

 private:
  Task<> mount_holder();
  Task<> mount_rival();
  Task<> play();
  SystemCall<> with_files();
  SystemCall<> check_handover(Descriptor held, Descriptor rival_file);
  SystemCall<> check_mapping();
  SystemCall<> inject_fault(Descriptor rival_file);
  SystemCall<> evict();
  SystemCall<> check_regained(Descriptor held, Descriptor rival_file);
  SystemCall<> check_fenced(Descriptor held, Descriptor rival_file);
  SystemCall<Descriptor> open(Kernel* kernel, uint32_t process, std::string suffix);
  SystemCall<> save_result(uint32_t process);
  SystemCall<> try_any_change();
  void expect_refusal(const mount::ErrnoResult<>& outcome, std::string_view deed);

  Env& env_;
  nodes::Client& administrator_;
  MountRecord& record_;
  const Setting setting_;
  const std::string name_;
  const metadata::FileLock lock_;
  nodes::Client holder_client_;
  nodes::Client rival_client_;
  Kernel holder_;
  Kernel rival_;
  Descriptor journal_;  // the lock holder's open journal file
};

}  // namespace dogfs::sim::posix
