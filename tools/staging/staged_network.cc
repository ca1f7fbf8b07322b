#include "tools/staging/staged_network.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <fmt/ranges.h>
#include <sched.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr const char* kNetwork = "10.77.0";  // the IPv4 prefix, private to the test's namespaces
constexpr const char* kBridge = "hub";
constexpr const char* kInterface = "eth";  // the network interface in each host's namespace
constexpr const char* kDelayDevice = "late";
constexpr const char* kNobody = "02:00:00:00:00:00";

// Runs a program of iproute2, and discards its output except for errors.
Result<void> run_iproute(std::vector<std::string> words) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  pid_t pid = 0;
  posix_spawn_file_actions_t quiet;
  posix_spawn_file_actions_init(&quiet);
  posix_spawn_file_actions_addopen(&quiet, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  const int error = ::posix_spawnp(&pid, arguments[0], &quiet, nullptr, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&quiet);
  if (error != 0)
    return fail(Code::kNotFound, "cannot run {}, of the package iproute2: {}", words[0],
                std::generic_category().message(error));
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0)
    if (errno != EINTR) return fail_errno(errno, words[0]);
  if (status != 0) return fail(Code::kIo, "{} failed", fmt::join(words, " "));
  return {};
}

Result<void> ip(std::vector<std::string> words) {
  words.insert(words.begin(), "ip");
  return run_iproute(std::move(words));
}

// The local and remote ports of the established TCP connections in this thread's network namespace.
std::vector<std::pair<unsigned, unsigned>> established_connections() {
  constexpr std::string_view kEstablished = "01";
  const auto port_of = [](const std::string& address) {
    return static_cast<unsigned>(std::stoul(address.substr(address.find(':') + 1), nullptr, 16));
  };
  std::vector<std::pair<unsigned, unsigned>> ports;
  std::ifstream table("/proc/thread-self/net/tcp");
  for (std::string line; std::getline(table, line);) {
    std::string slot, local, remote, state;
    std::istringstream(line) >> slot >> local >> remote >> state;
    if (state == kEstablished) ports.emplace_back(port_of(local), port_of(remote));
  }
  return ports;
}

int current_net_namespace() { return ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC); }

void write_line(const char* path, const std::string& line) { std::ofstream(path) << line; }

// Enters a new network namespace: as root, or else inside a new user namespace.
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
  spaces_[kClients] = current_net_namespace();
  TRY_VOID(ip({"link", "set", "lo", "up"}));
  TRY_VOID(ip({"link", "add", kBridge, "address", DelayLine::mac_address_of(number_of(kClients)),
               "type", "bridge"}));
  TRY_VOID(ip({"address", "add", address_of(kClients) + "/24", "dev", kBridge}));
  TRY_VOID(ip({"link", "set", kBridge, "up"}));
  for (const auto& host : hosts_) TRY_VOID(add(host));
  return {};
}

Result<void> StagedNetwork::add(const std::string& host) {
  const int clients = spaces_.at(kClients);
  if (::unshare(CLONE_NEWNET) != 0) return fail_errno(errno, "a network namespace");
  const int space = current_net_namespace();
  if (space < 0 || ::setns(clients, CLONE_NEWNET) != 0)
    return fail_errno(errno, "a network namespace");
  spaces_[host] = space;
  const std::string place = fmt::format("/proc/{}/fd/{}", ::getpid(), space);
  TRY_VOID(ip({"link", "add", host, "type", "veth", "peer", "name", kInterface, "netns", place}));
  TRY_VOID(ip({"link", "set", host, "master", kBridge, "up"}));
  return within(host, [&]() -> Result<void> {
    TRY_VOID(ip({"link", "set", "lo", "up"}));
    TRY_VOID(ip({"address", "add", address_of(host) + "/24", "dev", kInterface}));
    return ip(
        {"link", "set", kInterface, "address", DelayLine::mac_address_of(number_of(host)), "up"});
  });
}

uint8_t StagedNetwork::number_of(const std::string& host) const {
  const auto found = std::ranges::find(hosts_, host);
  return static_cast<uint8_t>(host.empty() ? 254 : 1 + (found - hosts_.begin()));
}

std::string StagedNetwork::address_of(const std::string& host) const {
  return fmt::format("{}.{}", kNetwork, number_of(host));
}

Result<void> StagedNetwork::within(const std::string& host,
                                   const std::function<Result<void>()>& act) const {
  if (::setns(spaces_.at(host), CLONE_NEWNET) != 0) return fail_errno(errno, host);
  auto done = act();
  if (::setns(spaces_.at(kClients), CLONE_NEWNET) != 0) return fail_errno(errno, host);
  return done;
}

Result<void> StagedNetwork::set_neighbour(const std::string& from, const std::string& to) {
  const char* const port = from.empty() ? kBridge : kInterface;
  const bool lost = partitions_[{from, to}] > 0;
  const bool degraded = delay_line_ && delay_line_->has_rule_for({number_of(from), number_of(to)});
  return within(from, [&]() -> Result<void> {
    if (!lost && !degraded && !distant_.contains({from, to}))
      return diverted_.erase({from, to}) > 0
                 ? ip({"neighbour", "delete", address_of(to), "dev", port})
                 : Result<void>();
    diverted_.insert({from, to});
    return ip({"neighbour", "replace", address_of(to), "lladdr",
               lost ? kNobody : DelayLine::mac_address_of(DelayLine::kOwnNumber), "dev", port,
               "nud", "permanent"});
  });
}

Result<void> StagedNetwork::cut(const std::string& from, const std::string& to) {
  const std::lock_guard lock(mutex_);
  return partitions_[{from, to}]++ == 0 ? set_neighbour(from, to) : Result<void>();
}

Result<void> StagedNetwork::join(const std::string& from, const std::string& to) {
  const std::lock_guard lock(mutex_);
  return --partitions_[{from, to}] == 0 ? set_neighbour(from, to) : Result<void>();
}

Result<void> StagedNetwork::make_delay_line() {
  if (delay_line_) return {};
  TRY(line, DelayLine::make(kDelayDevice));
  TRY_VOID(ip({"link", "set", kDelayDevice, "master", kBridge, "txqueuelen", "20000", "up"}));
  delay_line_ = std::move(line);
  return {};
}

Result<void> StagedNetwork::add_distance(const std::string& from, const std::string& to,
                                         Duration distance) {
  const std::lock_guard lock(mutex_);
  TRY_VOID(make_delay_line());
  delay_line_->add_distance(number_of(from), number_of(to), distance);
  distant_.insert({from, to});
  return set_neighbour(from, to);
}

Result<void> StagedNetwork::set_link(const std::string& host, DelayLine::Link link) {
  const std::lock_guard lock(mutex_);
  TRY_VOID(make_delay_line());
  delay_line_->set_link(number_of(host), link);
  // Force CUBIC, so that results do not depend on this machine's default congestion control.
  return within(host, [] {
    return ip({"route", "replace", fmt::format("{}.0/24", kNetwork), "dev", kInterface, "congctl",
               "cubic"});
  });
}

Result<void> StagedNetwork::shape(const sim::NetworkShape& shape) {
  for (const std::string& from : hosts_) {
    TRY_VOID(set_link(from, {shape.bits_per_second(from) / 8, shape.queue}));
    for (const std::string& to : hosts_) {
      const Duration distance = shape.distance(from, to);
      const bool limited = shape.bits_per_second(from) > 0 || shape.bits_per_second(to) > 0;
      if (from != to && (limited || distance > 0s)) TRY_VOID(add_distance(from, to, distance));
    }
  }
  return {};
}

DelayLine::Traffic StagedNetwork::traffic(const std::string& host) {
  const std::lock_guard lock(mutex_);
  return delay_line_ ? delay_line_->traffic(number_of(host)) : DelayLine::Traffic();
}

Result<std::function<Result<void>()>> StagedNetwork::degrade(const sim::Fault& fault,
                                                             const DirectedLinks& ways) {
  const std::lock_guard lock(mutex_);
  TRY_VOID(make_delay_line());
  DelayLine::Rule rule{.kind = fault.kind, .amount = fault.amount, .ways = {}};
  for (const auto& [from, to] : ways) rule.ways.emplace(number_of(from), number_of(to));
  const uint64_t number = delay_line_->add(std::move(rule));
  for (const auto& [from, to] : ways) TRY_VOID(set_neighbour(from, to));
  return [this, number, ways]() -> Result<void> {
    const std::lock_guard ending(mutex_);
    delay_line_->remove(number);
    for (const auto& [from, to] : ways) TRY_VOID(set_neighbour(from, to));
    return {};
  };
}

// Resets a random connection with `ss -K`. Only real resets are counted, since ss does nothing
// without CONFIG_INET_DIAG_DESTROY.
Result<void> StagedNetwork::reset_one(Random& random) {
  const std::lock_guard lock(mutex_);
  return within(hosts_[random.below(hosts_.size())], [&]() -> Result<void> {
    const auto before = established_connections();
    if (before.empty()) return {};
    const auto [local, remote] = before[random.below(before.size())];
    TRY_VOID(
        run_iproute({"ss", "-K", "-t", fmt::format("sport = :{} and dport = :{}", local, remote)}));
    resets_ += std::ranges::count(established_connections(), std::pair(local, remote)) == 0 ? 1 : 0;
    return {};
  });
}

void StagedNetwork::count(sim::Tally& tally) {
  const std::lock_guard lock(mutex_);
  tally["connections_reset"] = resets_;
  tally["frames_delayed"] = 0;
  if (delay_line_) delay_line_->count(tally);
}

}  // namespace dogfs::tool
