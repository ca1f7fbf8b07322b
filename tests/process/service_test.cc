// Tests the behaviour that a service manager, a log collector and a cron job expect of servers.

#include <csignal>
#include <filesystem>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <sched.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

// Imitates systemd: receives a server's notifications on NOTIFY_SOCKET.
class ServiceKeeper {
 public:
  explicit ServiceKeeper(const std::string& path)
      : fd_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    const timeval limit{.tv_sec = 30, .tv_usec = 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    REQUIRE_LT(path.size(), sizeof address.sun_path);
    path.copy(address.sun_path, path.size());
    REQUIRE_EQ(::bind(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  }
  ~ServiceKeeper() { ::close(fd_); }
  ServiceKeeper(const ServiceKeeper&) = delete;
  ServiceKeeper& operator=(const ServiceKeeper&) = delete;

  std::string next() const {
    std::string text(4096, '\0');
    const ssize_t size = ::recv(fd_, text.data(), text.size(), 0);
    text.resize(size < 0 ? 0 : static_cast<size_t>(size));
    return text;
  }

 private:
  int fd_;
};

}  // namespace

TEST_CASE(
    "a service says when it is ready, needs no streams, and has not failed when it is stopped") {
  const TemporaryDirectory scratch;
  const ServiceKeeper keeper(scratch / "notify");
  for (const int signal : {SIGTERM, SIGINT}) {
    Running server(scratch,
                   {"meta", "--bootstrap", "--id", "1", "--listen", "127.0.0.1:0", "--advertise",
                    "127.0.0.1:1", "--data", scratch / "data"},
                   {.environment = "NOTIFY_SOCKET=" + (scratch / "notify"), .closed = {0, 1, 2}});
    CHECK_EQ(keeper.next(), "READY=1");
    while (!fs::exists(scratch / "data/identity")) ::sched_yield();  // until the cluster is created
    server.signal(signal);
    std::string said = keeper.next();
    // The server reports readiness while it looks for its cluster, and again when it serves.
    if (said == "READY=1") said = keeper.next();
    CHECK_EQ(said, "STOPPING=1");
    CHECK_EQ(server.wait().exit_code, 0);
  }
}

TEST_CASE("a log that was renamed is begun anew on SIGHUP, and tells of no client that went home") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  const std::string log = cluster.directory() + "/meta-1/server.log";
  for (int i = 0; i < 5; ++i) CHECK_EQ(cluster.dogfs({"ls", "/"}).exit_code, 0);
  CHECK(read_file(log).find("info meta-1: ") != std::string::npos);
  CHECK(read_file(log).find("(node 0)") == std::string::npos);
  fs::rename(log, log + ".1");
  for (const pid_t pid : cluster.pids()) ::kill(pid, SIGHUP);
  while (read_file(log).find("the log begins here") == std::string::npos) ::sched_yield();
  CHECK_EQ(cluster.pids().size(), 2);
  CHECK_EQ(cluster.control({"down"}).exit_code, 0);
  CHECK(read_file(log).find("ended as asked by SIGTERM") != std::string::npos);
  CHECK(read_file(log + ".1").find("ended") == std::string::npos);
}

TEST_CASE("servers hold nothing of whoever started them") {
  const TemporaryDirectory scratch;
  const std::string path = scratch / "lock";
  const int inherited = ::open(path.c_str(), O_RDWR | O_CREAT, 0600);  // not close-on-exec
  REQUIRE_EQ(::flock(inherited, LOCK_EX), 0);
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  ::close(inherited);
  const int another = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  CHECK_EQ(::flock(another, LOCK_EX | LOCK_NB), 0);
  ::close(another);
  for (const pid_t pid : cluster.pids())
    CHECK(fs::read_symlink(fs::path("/proc") / std::to_string(pid) / "cwd")
              .string()
              .starts_with(cluster.directory()));
}

TEST_CASE("a cluster whose servers run on is not called down") {
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  const std::string pid_file = cluster.directory() + "/chunk-1/pid";
  const std::string kept = read_file(pid_file);
  fs::remove(pid_file);
  const Outcome lost = cluster.control({"down"});
  CAPTURE(lost.err);
  CHECK_EQ(lost.exit_code, 4);
  CHECK(lost.err.find("1 of 2 servers run on") != std::string::npos);
  CHECK(lost.out.find("the cluster is down") == std::string::npos);
  write_file(pid_file, kept);
  CHECK_EQ(cluster.control({"down"}).exit_code, 0);
}

TEST_CASE("a user who may not stop the servers is told so" *
          doctest::skip(::geteuid() != 0)) {  // switching users needs root
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  // Copies the program to a place where any user may run it.
  const std::string program = cluster.scratch() / "dogfs";
  fs::copy_file(DOGFS_PROGRAM, program);
  fs::permissions(cluster.scratch().path(), fs::perms(0755));
  const Outcome refused = run(cluster.scratch(),
                              {"--reuid", "65534", "--regid", "65534", "--clear-groups", program,
                               "cluster", "down", "--dir", cluster.directory()},
                              {.program = "/usr/bin/setpriv"});
  CAPTURE(refused.err);
  CHECK_EQ(refused.exit_code, 5);
  CHECK(refused.err.find("runs as user root") != std::string::npos);
  CHECK_EQ(cluster.pids().size(), 2);
}

TEST_CASE("a server whose data belongs to another user says whose it is" *
          doctest::skip(::geteuid() != 0)) {  // switching users needs root
  const Cluster cluster({"--meta", "1", "--chunk", "1", "--policy", "rep-1"});
  cluster.kill("chunk-1");
  const std::string program = cluster.scratch() / "dogfs";
  fs::copy_file(DOGFS_PROGRAM, program);
  fs::permissions(cluster.scratch().path(), fs::perms(0755));
  const std::string data = cluster.directory() + "/chunk-1/data";
  const auto start = [&] {
    return run(cluster.scratch(),
               {"--reuid", "65534", "--regid", "65534", "--clear-groups", program, "chunk",
                "--config", cluster.directory() + "/chunk-1/server.json"},
               {.program = "/usr/bin/setpriv"});
  };
  const Outcome barred = start();
  CHECK_NE(barred.exit_code, 0);
  CHECK(barred.err.find(data + " belongs to root, and this server runs as ") != std::string::npos);
  CHECK(barred.err.find(": chown -R 65534 " + data) != std::string::npos);

  REQUIRE_EQ(::chown(data.c_str(), 65534, 65534), 0);
  const Outcome within = start();
  CHECK_NE(within.exit_code, 0);
  CHECK(within.err.find(data + "/") != std::string::npos);
  CHECK(within.err.find(" belongs to root, and this server runs as ") != std::string::npos);
}

TEST_CASE("status says of each server that is not live what to do") {
  const Cluster cluster({"--meta", "1", "--chunk", "2", "--policy", "rep-2"});
  cluster.kill("chunk-2");
  const Outcome status = cluster.control({"status"});
  CHECK_EQ(status.exit_code, 0);
  CHECK(status.out.find("chunk-2 is down: dogfs cluster start chunk-2") != std::string::npos);
  CHECK(status.out.find("chunk-1 is") == std::string::npos);
}

}  // namespace dogfs::test
