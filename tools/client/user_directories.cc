#include "tools/client/user_directories.h"

#include <cstdlib>
#include <fstream>
#include <string>

namespace dogfs {
namespace {

std::filesystem::path user_directory(const char* variable, const char* below_home) {
  if (const char* named = std::getenv(variable); named != nullptr && *named != '\0')
    return std::filesystem::path(named) / "dogfs";
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != '\0')
    return std::filesystem::path(home) / below_home / "dogfs";
  return {};
}

std::filesystem::path state_directory() { return user_directory("XDG_STATE_HOME", ".local/state"); }

}  // namespace

std::filesystem::path profiles_directory() { return user_directory("XDG_CONFIG_HOME", ".config"); }

std::filesystem::path last_cluster_directory() {
  const std::filesystem::path state = state_directory();
  if (state.empty()) return {};
  std::ifstream file(state / "last-cluster");
  std::string line;
  std::getline(file, line);
  return line;
}

void remember_last_cluster(const std::filesystem::path& directory) {
  const std::filesystem::path state = state_directory();
  if (state.empty()) return;  // no home directory; remembering the cluster is optional
  std::error_code error;
  std::filesystem::create_directories(state, error);
  std::ofstream(state / "last-cluster", std::ios::trunc) << directory.string() << '\n';
}

}  // namespace dogfs
