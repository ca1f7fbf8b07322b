#include "net/limits/cgroups.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>

namespace dogfs::net {
namespace {

void add_along(std::filesystem::path directory, const std::filesystem::path& cgroup,
               std::vector<std::filesystem::path>& out) {
  if (std::ranges::count(cgroup, "..") > 0) return;  // the cgroup is outside the mount
  out.push_back(directory);
  for (const auto& name : cgroup.relative_path()) out.push_back(directory /= name);
}

}  // namespace

std::vector<std::filesystem::path> binding_cgroups(const std::filesystem::path& root,
                                                   std::string_view controller) {
  const std::filesystem::path mount = root / "sys/fs/cgroup";
  std::vector<std::filesystem::path> out;
  std::ifstream lines(root / "proc/self/cgroup");
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);  // hierarchy:controllers:path
    std::string hierarchy;
    std::string controllers;
    std::string cgroup;
    if (!std::getline(fields, hierarchy, ':') || !std::getline(fields, controllers, ':') ||
        !std::getline(fields, cgroup))
      continue;
    if (controllers.empty())
      add_along(mount, cgroup, out);
    else if (("," + controllers + ",").contains("," + std::string(controller) + ","))
      add_along(mount / controller, cgroup, out);
  }
  return out;
}

}  // namespace dogfs::net
