#include "tools/sim/serve/user_program.h"

#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string_view>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/dogfs/cli/exit_code.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

// Whether the variable could point an AWS SDK elsewhere. Other settings are left to the user.
bool redirects_clients(std::string_view variable) {
  for (const std::string_view prefix :
       {"AWS_ENDPOINT", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=", "AWS_ACCESS_KEY", "AWS_SECRET",
        "AWS_SESSION_TOKEN=", "AWS_SECURITY_TOKEN=", "AWS_PROFILE=", "AWS_DEFAULT_PROFILE=",
        "AWS_REGION=", "AWS_DEFAULT_REGION=", "AWS_ROLE_", "AWS_WEB_IDENTITY_",
        "AWS_ALLOW_HTTP=", "S3_BUCKET=", "no_proxy=", "NO_PROXY=", "DOGFS_CLUSTER="})
    if (variable.starts_with(prefix)) return true;
  return false;
}

std::string hosts_without_proxy() {
  for (const char* name : {"no_proxy", "NO_PROXY"}) {
    const char* const hosts = std::getenv(name);
    if (hosts == nullptr || *hosts == '\0') continue;
    return std::string_view(hosts) == "*" ? "*" : std::string(hosts) + ",127.0.0.1";
  }
  return "127.0.0.1";
}

// The process and all its descendants, parents before their children.
std::vector<pid_t> process_tree_of(pid_t head) {
  std::multimap<pid_t, pid_t> children;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    // /proc/PID/stat reads "pid (name) state parent ...", where the name may hold any character.
    std::string line;
    std::getline(std::ifstream(entry->path() / "stat"), line, '\0');
    pid_t child = 0;
    pid_t parent = 0;
    char state = 0;
    if (std::istringstream(entry->path().filename().string()) >> child &&
        std::istringstream(line.substr(line.rfind(')') + 1)) >> state >> parent)
      children.emplace(parent, child);
  }
  std::vector<pid_t> family{head};
  for (size_t i = 0; i < family.size(); ++i)
    while (const auto child = children.extract(family[i])) family.push_back(child.mapped());
  return family;
}

}  // namespace

std::vector<std::string> variables_for(const SimulatedCluster::Endpoint& endpoint,
                                       const std::string& bucket) {
  return {"AWS_ENDPOINT_URL=" + endpoint.url,
          "AWS_ENDPOINT_URL_S3=" + endpoint.url,
          "AWS_ACCESS_KEY_ID=" + endpoint.access_key,
          "AWS_SECRET_ACCESS_KEY=" + endpoint.secret_key,
          "AWS_REGION=us-east-1",
          "AWS_DEFAULT_REGION=us-east-1",
          "AWS_ALLOW_HTTP=true",
          "S3_BUCKET=" + bucket};
}

Result<UserProgram> UserProgram::start(const std::string& command,
                                       std::vector<std::string> variables) {
  for (const char* name : {"no_proxy=", "NO_PROXY="})
    variables.push_back(name + hosts_without_proxy());
  // Set an invalid cluster, or native clients would use the last real one. Python's _isolation.py
  // matches this exact text.
  variables.emplace_back("DOGFS_CLUSTER=/dev/null/a simulated test cannot use a real cluster");
  std::vector<char*> environment;
  for (char** own = environ; *own != nullptr; ++own)
    if (!redirects_clients(*own)) environment.push_back(*own);
  for (std::string& variable : variables) environment.push_back(variable.data());
  environment.push_back(nullptr);
  std::array<std::string, 3> words{"sh", "-c", command};
  const std::array<char*, 4> arguments{words[0].data(), words[1].data(), words[2].data(), nullptr};

  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t pid = 0;
  const int error =
      ::posix_spawn(&pid, "/bin/sh", nullptr, &attributes, arguments.data(), environment.data());
  ::posix_spawnattr_destroy(&attributes);
  if (error != 0) return fail_errno(error, "cannot start /bin/sh for the command of --run");
  return UserProgram(pid);
}

std::optional<int> UserProgram::exit_code() {
  int status = 0;
  const pid_t ended = exit_code_ ? 0 : ::waitpid(pid_, &status, WNOHANG);
  if (ended < 0) exit_code_ = kFailed;
  if (ended > 0)
    exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : kSignalled + WTERMSIG(status);
  return exit_code_;
}

void UserProgram::send(int signal) const {
  if (exit_code_) return;
  for (const pid_t process : process_tree_of(pid_)) ::kill(process, signal);
}

}  // namespace dogfs::tool
