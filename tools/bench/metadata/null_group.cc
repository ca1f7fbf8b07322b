#include "tools/bench/metadata/null_group.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/bench/data/loopback.h"

namespace dogfs::tool {
namespace {

// One replica of the baseline group. It exits on any failure, which closes its connections.
class NullMember {
 public:
  NullMember(int listener, const std::filesystem::path& log)
      : listener_(listener), log_(::open(log.c_str(), O_CREAT | O_WRONLY | O_APPEND, 0600)) {}

  // Entries that have arrived together share a sync.
  [[noreturn]] void follow() {
    const int leader = without_delay(::accept(listener_, nullptr, nullptr));
    for (;;) {
      const std::string_view requests = receive(leader);
      require(!requests.empty());
      if (has_entry(requests)) store(requests);
      require(send(leader, requests));
    }
  }

  [[noreturn]] void lead(const std::vector<uint16_t>& ports) {
    for (size_t i = 0; i < followers_.size(); ++i)
      followers_[i] = {.fd = connect(ports[i]), .events = POLLIN, .revents = 0};
    for (;;) {
      const int client = without_delay(::accept(listener_, nullptr, nullptr));
      for (std::string request(receive(client)); !request.empty(); request = receive(client)) {
        replicate(request);
        if (!send(client, request)) break;
      }
      ::close(client);
    }
  }

 private:
  void replicate(std::string_view request) {
    const size_t asked = has_entry(request) ? followers_.size() : 1;
    for (size_t i = 0; i < asked; ++i) {
      require(send(followers_[i].fd, request));
      owed_bytes_[i] += request.size();
    }
    if (has_entry(request)) store(request);
    while (std::min(owed_bytes_[0], owed_bytes_[asked - 1]) > 0) {
      require(::poll(followers_.data(), asked, -1) > 0);
      for (size_t i = 0; i < asked; ++i) {
        if (followers_[i].revents == 0) continue;
        const size_t echoed = receive(followers_[i].fd).size();
        require(echoed > 0);
        owed_bytes_[i] -= echoed;
      }
    }
  }

  void store(std::string_view bytes) const {
    require(::write(log_, bytes.data(), bytes.size()) == std::ssize(bytes) &&
            ::fdatasync(log_) == 0);
  }
  // Returns the received bytes, valid until the next call; empty if the peer has disconnected.
  std::string_view receive(int socket) {
    const ssize_t count = ::recv(socket, received_.data(), received_.size(), 0);
    return {received_.data(), static_cast<size_t>(std::max<ssize_t>(count, 0))};
  }
  static bool send(int socket, std::string_view bytes) {
    return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes);
  }
  static bool has_entry(std::string_view requests) {
    for (size_t at = 0; at < requests.size(); at += NullGroup::kRequestBytes)
      if (requests[at] == std::to_underlying(NullGroup::Kind::kEntry)) return true;
    return false;
  }
  static int connect(uint16_t port) {
    const int socket = connect_on_loopback(port);
    require(socket >= 0);
    return without_delay(socket);
  }
  static int without_delay(int socket) {
    const int yes = 1;
    require(::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0);
    return socket;
  }
  static void require(bool succeeded) {
    if (!succeeded) ::_exit(1);
  }

  const int listener_;
  const int log_;
  std::array<pollfd, 2> followers_{};
  std::array<size_t, 2> owed_bytes_{};  // sent to each follower, and not echoed yet
  std::array<char, 512 * NullGroup::kRequestBytes> received_{};
};

class NullGroupDialect final : public Dialect {
 public:
  explicit NullGroupDialect(NullGroup::Kind kind) : kind_(kind) {}
  void greet(std::string&) override {}
  bool ready() const override { return true; }
  void begin(uint32_t slot, std::string& out) override {
    slot_ = slot;
    out.append(NullGroup::kRequestBytes, std::to_underlying(kind_));
  }
  Result<size_t> take(std::string_view in, std::string&, std::vector<uint32_t>& ended) override {
    if (in.size() < NullGroup::kRequestBytes) return 0;
    ended.push_back(slot_);
    return NullGroup::kRequestBytes;
  }

 private:
  const NullGroup::Kind kind_;
  uint32_t slot_ = 0;
};

}  // namespace

Result<NullGroup> NullGroup::start(const std::filesystem::path& directory) {
  NullGroup group;
  std::vector<uint16_t> ports;
  for (const char* log : {"follower-1.log", "follower-2.log", "leader.log"}) {
    const int listener = listen_on_loopback(group.port_);
    const pid_t process = listener < 0 ? -1 : ::fork();
    if (process < 0) return fail(Code::kIo, "cannot start the baseline: {}", std::strerror(errno));
    if (process == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // die with the benchmark, however it ends
      NullMember member(listener, directory / log);
      if (ports.size() < 2) member.follow();
      member.lead(ports);
    }
    ::close(listener);
    ports.push_back(group.port_);
    group.processes_.push_back(process);
  }
  return group;
}

NullGroup::~NullGroup() {
  for (const pid_t process : processes_) {
    ::kill(process, SIGKILL);
    ::waitpid(process, nullptr, 0);
  }
}

Result<Load> NullGroup::load(Kind kind) const {
  std::vector<std::unique_ptr<Dialect>> dialects;
  dialects.push_back(std::make_unique<NullGroupDialect>(kind));
  return Load::connect(address(), std::move(dialects));
}

}  // namespace dogfs::tool
