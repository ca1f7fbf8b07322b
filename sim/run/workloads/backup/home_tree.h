#pragma once
// Test data for backups: a bucket of home directories. These functions change its files, modes and
// settings at random, read its state, and check a restore into the changed tree.

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/base/random.h"
#include "nodes/client/client.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// The tree's directories, relative to the bucket, with parents before their children.
inline constexpr std::array kHomeDirectories{"", "/ann", "/ben", "/ann/mail"};

struct HomeEntry {
  bool is_directory = false;
  uint32_t mode = 0;
  std::string bytes = {};
  std::string settings = {};  // a directory's access policy and quota
  bool operator==(const HomeEntry&) const = default;
};
using HomeTree = std::map<std::string, HomeEntry>;  // by path

// Sets or deletes a policy that lets anybody read the bucket.
metadata::SetAttributes home_policy_change(const std::string& top, bool is_public);
// Creates any missing kHomeDirectories below `top`, then makes a few random changes.
Task<Result<void>> change_home_tree(Random& random, nodes::Client& client, std::string top);
// Reads all entries at and below `top`. Returns an empty tree if `top` does not exist.
Task<Result<HomeTree>> read_home_tree(nodes::Client& client, std::string top);
// Returns the entries at and below `top`, with only their bytes and modes.
HomeTree home_subtree(HomeTree tree, const std::string& top);

struct HomeRestore {
  std::string path;  // the path that was restored in place
  bool mirror = false;
  HomeTree saved = {};
  HomeTree before = {};
  HomeTree after = {};
  std::set<std::string> reported = {};  // "PATH SETTING" for each change that the restore printed
};
void check_home_restore(const HomeRestore& restore, Violations& violations);

}  // namespace dogfs::sim
