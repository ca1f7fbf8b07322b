// A local file that is changed while it is put.

#include <csignal>
#include <filesystem>

#include "tests/process/cluster.h"

#include "tests/doctest.h"

namespace dogfs::test {
namespace {

namespace fs = std::filesystem;

bool has_open(pid_t pid, const fs::path& file) {
  std::error_code gone;
  for (const auto& entry : fs::directory_iterator(fs::path("/proc") / std::to_string(pid) / "fd"))
    if (fs::read_symlink(entry.path(), gone) == file) return true;
  return false;
}

// Whether the process sleeps, waiting for servers. It never sleeps between its open and its stat.
bool sleeps(pid_t pid) {
  const std::string stat = read_file(fs::path("/proc") / std::to_string(pid) / "stat");
  return stat.substr(stat.rfind(')') + 1).starts_with(" S");
}

// Puts the file, and calls `change` while the servers are paused and have none of its bytes yet.
template <class Change>
Outcome put_while(const Cluster& cluster, const fs::path& file, Change change) {
  const auto servers = cluster.pids();
  for (const pid_t server : servers) ::kill(server, SIGSTOP);
  Running put(cluster.scratch(), {"put", file.string(), "/log"},
              {.environment = "DOGFS_CLUSTER=" + cluster.directory()});
  while (!has_open(put.pid(), file) || !sleeps(put.pid())) {
  }
  change();
  for (const pid_t server : servers) ::kill(server, SIGCONT);
  return put.wait();
}

TEST_CASE("a file that is changed while it is put does not replace a good one") {
  const Cluster cluster({"--meta", "1", "--chunk", "3", "--policy", "rs-2-1"});
  const fs::path file = fs::canonical(cluster.scratch().path()) / "log";
  const std::string old = "yesterday's whole backup";
  REQUIRE_EQ(cluster.put("/log", old).exit_code, 0);
  for (const size_t size : {size_t{1000}, size_t{5} << 20}) {
    const std::string bytes = noise(size, size);
    const auto check = [&](auto change) {
      write_file(file, bytes);
      const Outcome put = put_while(cluster, file, change);
      CAPTURE(put.err);
      CHECK_EQ(put.exit_code, 6);
      CHECK(put.err.find("log was changed while it was read") != std::string::npos);
      CHECK((cluster.get("/log") == old));
    };
    check([&] { fs::resize_file(file, 0); });
    check([&] { fs::resize_file(file, size / 2); });
    check([&] { fs::resize_file(file, size + 1); });
    check([&] { write_file(file, noise(size, 9)); });
  }
  write_file(file, noise(1000, 1));
  CHECK_EQ(put_while(cluster, file, [] {}).exit_code, 0);
  CHECK((cluster.get("/log") == noise(1000, 1)));
}

}  // namespace
}  // namespace dogfs::test
