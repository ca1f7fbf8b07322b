// The memory limit and the CPU quota of a process, read from files as the kernel writes them.
#include <fstream>
#include <string>

#include "net/limits/cores.h"
#include "net/limits/memory_limit.h"

#include "tests/temporary_directory.h"

#include "tests/doctest.h"

namespace dogfs::net {
namespace {

// Fake kernel files that describe the limits of a process on a machine with 8 GiB.
class KernelFiles {
 public:
  static constexpr uint64_t kMachineBytes = uint64_t{8} << 30;

  explicit KernelFiles(const std::string& cgroups) {
    write("proc/meminfo", "MemTotal:        8388608 kB\nMemFree:            1024 kB\n");
    write("proc/self/cgroup", cgroups);
  }
  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path file = root_ / name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
  uint64_t limit() const { return memory_limit(root_.path()); }
  uint64_t cores() const { return quota_in_cores(root_.path()).value_or(0); }

 private:
  TemporaryDirectory root_;
};

TEST_CASE("the memory limit is the least of the machine's and those of a cgroup and its parents") {
  const KernelFiles files("0::/system.slice/dogfs.service\n");
  files.write("sys/fs/cgroup/other.slice/memory.max", "4096\n");
  files.write("sys/fs/cgroup/system.slice/dogfs.service/memory.max", "max\n");
  CHECK_EQ(files.limit(), KernelFiles::kMachineBytes);
  files.write("sys/fs/cgroup/system.slice/dogfs.service/memory.max", "17179869184\n");
  CHECK_EQ(files.limit(), KernelFiles::kMachineBytes);
  files.write("sys/fs/cgroup/system.slice/dogfs.service/memory.max", "2097152\n");
  CHECK_EQ(files.limit(), 2097152u);
  files.write("sys/fs/cgroup/system.slice/memory.max", "1048576\n");
  CHECK_EQ(files.limit(), 1048576u);
  files.write("sys/fs/cgroup/system.slice/dogfs.service/memory.high", "524288\n");
  CHECK_EQ(files.limit(), 524288u);
}

TEST_CASE("a memory limit of cgroup version 1 is found, also at the mount point of a container") {
  const KernelFiles files("5:cpu,cpuacct:/other\n4:memory:/docker/abc\n0::/\n");
  files.write("sys/fs/cgroup/memory/other/memory.limit_in_bytes", "4096\n");
  files.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  CHECK_EQ(files.limit(), KernelFiles::kMachineBytes);
  files.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "2097152\n");
  CHECK_EQ(files.limit(), 2097152u);
  files.write("sys/fs/cgroup/memory/docker/abc/memory.limit_in_bytes", "1048576\n");
  CHECK_EQ(files.limit(), 1048576u);
}

TEST_CASE("malformed files and the cgroups of others set no memory limit") {
  const KernelFiles files("nonsense\n0::/../outside\n");
  files.write("sys/fs/cgroup/memory.max", "4096\n");
  CHECK_EQ(files.limit(), KernelFiles::kMachineBytes);
  files.write("proc/meminfo", "MemTotal: much\n");
  CHECK_EQ(files.limit(), 0u);
}

TEST_CASE("the CPU quota is the least of a cgroup and its parents, rounded up to whole cores") {
  const KernelFiles files("0::/kubepods/pod\n");
  files.write("sys/fs/cgroup/kubepods/other/cpu.max", "100000 100000\n");
  files.write("sys/fs/cgroup/kubepods/pod/cpu.max", "max 100000\n");
  CHECK_EQ(files.cores(), 0u);
  files.write("sys/fs/cgroup/kubepods/pod/cpu.max", "400000 100000\n");
  CHECK_EQ(files.cores(), 4u);
  files.write("sys/fs/cgroup/kubepods/cpu.max", "125000 50000\n");
  CHECK_EQ(files.cores(), 3u);
  files.write("sys/fs/cgroup/kubepods/pod/cpu.max", "1000 100000\n");
  CHECK_EQ(files.cores(), 1u);
}

TEST_CASE("a CPU quota of cgroup version 1 is found, and malformed files set none") {
  const KernelFiles files("6:cpuset:/other\n5:cpu,cpuacct:/docker/abc\n");
  files.write("sys/fs/cgroup/cpu/other/cpu.cfs_period_us", "100000\n");
  files.write("sys/fs/cgroup/cpu/other/cpu.cfs_quota_us", "100000\n");
  files.write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  for (const char* none : {"-1\n", "much\n", ""}) {
    files.write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", none);
    CHECK_EQ(files.cores(), 0u);
  }
  files.write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "200000\n");
  CHECK_EQ(files.cores(), 2u);
  files.write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "0\n");
  CHECK_EQ(files.cores(), 0u);
}

}  // namespace
}  // namespace dogfs::net
