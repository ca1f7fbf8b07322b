#include "tools/staging/staged_network.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include <fcntl.h>
#include <sched.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr const char* kNetwork = "10.77.0";  // seen in here alone
constexpr const char* kBridge = "hub";
constexpr const char* kInterface = "eth";  // of each server's machine
constexpr const char* kNobody = "02:00:00:00:00:00";

Result<void> ip(std::vector<std::string> words) {
  words.insert(words.begin(), "ip");
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  pid_t pid = 0;
  if (const int error = ::posix_spawnp(&pid, "ip", nullptr, nullptr, arguments.data(), environ);
      error != 0)
    return fail(Code::kNotFound, "cannot run ip, of the package iproute2: {}",
                std::generic_category().message(error));
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0)
    if (errno != EINTR) return fail_errno(errno, "ip");
  if (status != 0) return fail(Code::kIo, "{} failed", fmt::join(words, " "));
  return {};
}

int this_space() { return ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC); }

void write_line(const char* path, const std::string& line) { std::ofstream(path) << line; }

// Root's rights, or those that a user has in a user namespace, where he is root to himself.
Result<void> leave_network() {
  if (::unshare(CLONE_NEWNET) == 0) return {};
  const uid_t user = ::geteuid();
  const gid_t group = ::getegid();
  if (::unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
    return fail(Code::kDenied,
                "this machine lets this user make no network namespaces ({}): run it as root, or "
                "allow user namespaces",
                std::generic_category().message(errno));
  write_line("/proc/self/setgroups", "deny");
  write_line("/proc/self/uid_map", fmt::format("0 {} 1", user));
  write_line("/proc/self/gid_map", fmt::format("0 {} 1", group));
  return {};
}

}  // namespace

Result<std::unique_ptr<StagedNetwork>> StagedNetwork::make(std::vector<std::string> hosts) {
  TRY_VOID(leave_network());
  std::unique_ptr<StagedNetwork> network(new StagedNetwork(std::move(hosts)));
  TRY_VOID(network->set_up());
  return network;
}

StagedNetwork::~StagedNetwork() {
  for (const auto& [host, space] : spaces_) ::close(space);
}

Result<void> StagedNetwork::set_up() {
  spaces_[kClients] = this_space();
  TRY_VOID(ip({"link", "set", "lo", "up"}));
  TRY_VOID(ip({"link", "add", kBridge, "type", "bridge"}));
  TRY_VOID(ip({"address", "add", address_of(kClients) + "/24", "dev", kBridge}));
  TRY_VOID(ip({"link", "set", kBridge, "up"}));
  for (const auto& host : hosts_) TRY_VOID(add(host));
  return {};
}

Result<void> StagedNetwork::add(const std::string& host) {
  const int clients = spaces_.at(kClients);
  if (::unshare(CLONE_NEWNET) != 0) return fail_errno(errno, "a network namespace");
  const int space = this_space();
  if (space < 0 || ::setns(clients, CLONE_NEWNET) != 0)
    return fail_errno(errno, "a network namespace");
  spaces_[host] = space;
  const std::string place = fmt::format("/proc/{}/fd/{}", ::getpid(), space);
  TRY_VOID(ip({"link", "add", host, "type", "veth", "peer", "name", kInterface, "netns", place}));
  TRY_VOID(ip({"link", "set", host, "master", kBridge, "up"}));
  return within(host, [&]() -> Result<void> {
    TRY_VOID(ip({"link", "set", "lo", "up"}));
    TRY_VOID(ip({"address", "add", address_of(host) + "/24", "dev", kInterface}));
    return ip({"link", "set", kInterface, "up"});
  });
}

std::string StagedNetwork::address_of(const std::string& host) const {
  const auto found = std::ranges::find(hosts_, host);
  return fmt::format("{}.{}", kNetwork, host.empty() ? 254 : 1 + (found - hosts_.begin()));
}

Result<void> StagedNetwork::within(const std::string& host,
                                   const std::function<Result<void>()>& act) const {
  if (::setns(spaces_.at(host), CLONE_NEWNET) != 0) return fail_errno(errno, host);
  auto done = act();
  if (::setns(spaces_.at(kClients), CLONE_NEWNET) != 0) return fail_errno(errno, host);
  return done;
}

Result<void> StagedNetwork::set_neighbour(const std::string& from, const std::string& to,
                                          bool lost) const {
  const char* const port = from.empty() ? kBridge : kInterface;
  return within(from, [&]() -> Result<void> {
    if (!lost) return ip({"neighbour", "delete", address_of(to), "dev", port});
    return ip({"neighbour", "replace", address_of(to), "lladdr", kNobody, "dev", port, "nud",
               "permanent"});
  });
}

Result<void> StagedNetwork::cut(const std::string& from, const std::string& to) {
  const std::lock_guard lock(mutex_);
  return cuts_[{from, to}]++ == 0 ? set_neighbour(from, to, true) : Result<void>();
}

Result<void> StagedNetwork::join(const std::string& from, const std::string& to) {
  const std::lock_guard lock(mutex_);
  return --cuts_[{from, to}] == 0 ? set_neighbour(from, to, false) : Result<void>();
}

}  // namespace dogfs::tool
