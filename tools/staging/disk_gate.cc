#include "tools/staging/disk_gate.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/time.h"

namespace dogfs::tool {
namespace {

// The intercepted system calls. Each takes a descriptor first. Reads and writes then take a buffer,
// a length and an offset.
constexpr uint32_t kGatedCalls[] = {SYS_pread64,   SYS_preadv2,   SYS_pwrite64,  SYS_fdatasync,
                                    SYS_fsync,     SYS_ftruncate, SYS_openat2,   SYS_unlinkat,
                                    SYS_renameat2, SYS_mkdirat,   SYS_fallocate,
#ifdef SYS_renameat
                                    SYS_renameat
#endif
};

// The latencies of the simulated disk, which a slow disk multiplies by its factor.
constexpr Duration kAccessTime = 60us;
constexpr Duration kSyncTime = 400us;

// Installs the filter for the calling thread, and the processes that it starts. It is not a
// security boundary, so it need not look at the architecture of a call.
Result<int> install_gate_filter() {
  constexpr auto kCalls = static_cast<uint8_t>(std::size(kGatedCalls));
  std::vector<sock_filter> code = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr))};
  for (uint8_t i = 0; i < kCalls; ++i)
    code.push_back(
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kGatedCalls[i], static_cast<uint8_t>(kCalls - i), 0));
  code.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
  code.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF));
  const sock_fprog program{static_cast<uint16_t>(code.size()), code.data()};
  long listener = ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  if (listener == 0)
    listener =
        ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &program);
  if (listener >= 0) return static_cast<int>(listener);
  return fail(
      Code::kUnsupported,
      "faults of disks need a seccomp listener, which this system refuses ({}); run on Linux "
      "5.8 or later, outside containers that have a listener of their own",
      std::generic_category().message(errno));
}

// Fails the intercepted call with `error`, or continues it for 0. A dead caller is ignored.
void answer_call(int listener, uint64_t id, int error) {
  seccomp_notif_resp response{.id = id,
                              .val = 0,
                              .error = -error,
                              .flags = error == 0 ? uint32_t{SECCOMP_USER_NOTIF_FLAG_CONTINUE} : 0};
  (void)::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

bool is_under_directory(const std::filesystem::path& file, const std::filesystem::path& directory) {
  return std::ranges::mismatch(directory, file).in1 == directory.end();
}

// True if the call reads a bad sector. A write over the sector repairs it.
bool reads_bad_sector(const seccomp_notif& call, const std::string& descriptor,
                      std::vector<DiskGate::BadSector>& sectors) {
  struct stat file{};
  if (sectors.empty() || ::stat(descriptor.c_str(), &file) != 0) return false;
  const auto is_covered = [&](const DiskGate::BadSector& sector) {
    return sector.inode == file.st_ino && sector.offset - call.data.args[3] < call.data.args[2];
  };
  if (call.data.nr == SYS_pwrite64) std::erase_if(sectors, is_covered);
  return call.data.nr == SYS_pread64 && std::ranges::any_of(sectors, is_covered);
}

}  // namespace

DiskGate::~DiskGate() {
  thread_ = {};
  for (const auto& [listener, server] : listeners_) ::close(listener);
}

// A seccomp filter cannot be removed, so a throwaway thread installs it.
Result<void> DiskGate::start_gated(const std::string& server,
                                   std::vector<std::filesystem::path> disks,
                                   const std::function<Result<void>()>& start) {
  std::error_code missing;
  for (auto& disk : disks) disk = std::filesystem::weakly_canonical(disk, missing);
  {
    const std::scoped_lock lock(mutex_);
    servers_[server].disks = std::move(disks);
    if (!thread_.joinable())
      thread_ = std::jthread([this](const std::stop_token& stop) { serve(stop); });
  }
  Result<void> started;
  std::jthread([&] {
    const auto listener = install_gate_filter();
    if (listener) {
      const std::scoped_lock lock(mutex_);
      listeners_[*listener] = server;
    }
    started = listener ? start() : fail(listener.error());
  }).join();
  return started;
}

void DiskGate::change(const std::string& server, const std::function<void(DiskBehaviour&)>& how) {
  const std::scoped_lock lock(mutex_);
  how(servers_[server].trouble);
}

void DiskGate::heal_all() {
  const std::scoped_lock lock(mutex_);
  for (auto& [name, server] : servers_) server.trouble = {};
}

uint64_t DiskGate::effects() {
  const std::scoped_lock lock(mutex_);
  return effects_;
}

void DiskGate::serve(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    std::vector<pollfd> polled;
    polled.reserve(listeners_.size());
    for (const auto& [listener, server] : listeners_) polled.push_back({listener, POLLIN, 0});
    const int wait_ms = held_.empty() ? 10 : 1;
    lock.unlock();
    ::poll(polled.data(), polled.size(), wait_ms);
    lock.lock();
    for (const pollfd& listener : polled) {
      if ((listener.revents & POLLIN) != 0) receive(listener.fd);
      if (listener.revents != POLLHUP) continue;  // POLLHUP alone means that the server has exited
      std::erase_if(held_, [&](const Held& held) { return held.listener == listener.fd; });
      listeners_.erase(listener.fd);
      ::close(listener.fd);
    }
    release_due();
  }
}

void DiskGate::receive(int listener) {
  seccomp_notif call{};
  if (::ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) return;
  if (const auto error = errno_for_call(listener, call)) answer_call(listener, call.id, *error);
}

std::optional<int> DiskGate::errno_for_call(int listener, const seccomp_notif& call) {
  auto& [disks, trouble] = servers_.at(listeners_.at(listener));
  const bool holds = trouble.stalls > 0 || trouble.trap_after || trouble.slow_factor > 1;
  if (!holds && trouble.errors_per_million == 0 && trouble.syncs_to_fail == 0 &&
      !trouble.dead_disk && trouble.bad_sectors.empty())
    return 0;
  const std::string descriptor =
      fmt::format("/proc/{}/fd/{}", call.pid, static_cast<int>(call.data.args[0]));
  std::error_code gone;
  const std::filesystem::path file = std::filesystem::read_symlink(descriptor, gone);
  const auto disk =
      std::ranges::find_if(disks, [&](const auto& each) { return is_under_directory(file, each); });
  if (disk == disks.end()) return 0;
  // Fail non-blocking cache reads, which must not be held. The server then retries with pread.
  if (call.data.nr == SYS_preadv2) return EAGAIN;
  const bool syncs = call.data.nr == SYS_fsync || call.data.nr == SYS_fdatasync;
  if (syncs && trouble.syncs_to_fail > 0 && !std::filesystem::is_directory(file, gone)) {
    --trouble.syncs_to_fail;
    ++effects_;
    return EIO;
  }
  const uint64_t rate =
      trouble.errors_per_million / (syncs || call.data.nr == SYS_pwrite64 ? 1 : 4);
  const bool fails = trouble.dead_disk == static_cast<size_t>(disk - disks.begin()) ||
                     random_.chance(rate, 1'000'000) ||
                     reads_bad_sector(call, descriptor, trouble.bad_sectors);
  effects_ += fails || holds ? 1 : 0;
  if (fails || !holds) return fails ? EIO : 0;
  if (trouble.trap_after > 0U) --*trouble.trap_after;
  held_.push_back({listener, call.id,
                   Clock::now() + (syncs ? kSyncTime : kAccessTime) *
                                      static_cast<int64_t>(trouble.slow_factor - 1)});
  return std::nullopt;
}

void DiskGate::release_due() {
  std::erase_if(held_, [this, now = Clock::now()](const Held& held) {
    const DiskBehaviour& trouble = servers_.at(listeners_.at(held.listener)).trouble;
    const bool early = held.until > now && trouble.slow_factor > 1;
    if (early || trouble.stalls > 0 || trouble.trap_after == 0U) return false;
    answer_call(held.listener, held.id, 0);
    return true;
  });
}

}  // namespace dogfs::tool
