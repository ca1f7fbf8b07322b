#include "tools/dogfs/local_cluster/port.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <random>
#include <string>
#include <thread>
#include <tuple>

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace dogfs::tool {
namespace {

constexpr uint32_t kLow = 20'000;
constexpr uint32_t kHigh = 32'000;
constexpr std::chrono::milliseconds kLook{20};
constexpr std::chrono::seconds kVacateLimit{2};
constexpr std::chrono::seconds kTurnLimit{5};  // the allocator before may have been suspended

class LoopbackSocket {
 public:
  explicit LoopbackSocket(uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    address_.sin_family = AF_INET;
    address_.sin_port = htons(port);
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  }
  ~LoopbackSocket() { ::close(fd_); }
  LoopbackSocket(const LoopbackSocket&) = delete;
  LoopbackSocket& operator=(const LoopbackSocket&) = delete;

  bool bind() const {
    const int reuse = 1;
    ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
    return ::bind(fd_, address(), sizeof address_) == 0;
  }
  bool connect() const { return ::connect(fd_, address(), sizeof address_) == 0; }

 private:
  const sockaddr* address() const { return reinterpret_cast<const sockaddr*>(&address_); }

  int fd_;
  sockaddr_in address_{};
};

bool wait_for_lock(int fd) {
  for (std::chrono::milliseconds waited{}; waited < kTurnLimit; waited += kLook) {
    if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return true;
    if (errno != EWOULDBLOCK) return false;
    std::this_thread::sleep_for(kLook);
  }
  return false;
}

// Everybody may write to its directory, so only a plain file of this user with one name counts.
int open_record() {
  const std::string path = "/var/tmp/dogfs-next-port-" + std::to_string(::geteuid());
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
  if (fd < 0) return -1;
  struct stat status{};
  if (::fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == ::geteuid() &&
      status.st_nlink == 1 && wait_for_lock(fd))
    return fd;
  ::close(fd);
  return -1;
}

uint32_t next_port_in(int record) {
  std::array<char, 8> text{};
  uint32_t port = 0;
  if (record >= 0 && ::pread(record, text.data(), text.size(), 0) > 0)
    std::from_chars(text.data(), text.data() + text.size(), port);
  return port >= kLow && port < kHigh ? port : kLow + std::random_device()() % (kHigh - kLow);
}

}  // namespace

bool port_is_free(uint16_t port) { return LoopbackSocket(port).bind(); }

bool port_answers(uint16_t port) { return LoopbackSocket(port).connect(); }

Result<void> wait_until_vacated(std::string_view server, const Address& address) {
  for (std::chrono::milliseconds waited{}; !port_is_free(address.port); waited += kLook) {
    if (waited >= kVacateLimit)
      return fail(Code::kExists,
                  "{} cannot start: another process listens on its address {}; stop that one (ss "
                  "-ltnp shows it)",
                  server, address.to_string());
    std::this_thread::sleep_for(kLook);
  }
  return {};
}

PortAllocator::PortAllocator() : record_(open_record()) {}

PortAllocator::~PortAllocator() {
  if (record_ >= 0) ::close(record_);
}

Result<std::vector<uint16_t>> PortAllocator::take(size_t count, const std::set<uint16_t>& avoided) {
  std::vector<uint16_t> ports;
  uint32_t next = next_port_in(record_);
  for (uint32_t i = 0; i < kHigh - kLow && ports.size() < count; ++i) {
    const auto port = static_cast<uint16_t>(next);
    if (++next == kHigh) next = kLow;
    if (!avoided.contains(port) && port_is_free(port)) ports.push_back(port);
  }
  const std::string text = std::to_string(next) + '\n';
  if (record_ >= 0) std::ignore = ::pwrite(record_, text.data(), text.size(), 0);
  if (ports.size() < count)
    return fail(Code::kUnavailable,
                "{} free ports are needed between {} and {} of 127.0.0.1, and there are {}; stop "
                "what listens there (ss -ltn shows it)",
                count, kLow, kHigh, ports.size());
  return ports;
}

}  // namespace dogfs::tool
