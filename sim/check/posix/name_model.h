#pragma once
// NameModel: the calls on the names below one directory, and the search for an order in which a
// POSIX tree gives all their answers (../linearization_search.h). Calls name directories by their
// inodes, as the *at calls do. An answer from a cache may be as old as the cache's timeout, so its
// call begins that much earlier. Pure.

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "sim/check/linearization_search.h"
#include "sim/check/posix/close_to_open.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

enum class NameVerb : uint8_t { kLookUp, kList, kMake, kLink, kUnlink, kRemoveDirectory, kRename };

struct NamedInode {
  uint64_t number = 0;
  char kind = 0;  // as ls(1) shows it: '-', 'd' or 'l'
  bool operator==(const NamedInode&) const = default;
};

struct NameCall {
  static constexpr uint64_t kTop = 0;  // stands for the inode of the tree's top directory
  static constexpr int kUnanswered = -1;

  NameVerb verb = NameVerb::kLookUp;
  MountId mount = 0;
  uint64_t directory = kTop;
  std::string name = {};
  uint64_t to_directory = kTop;  // the target directory of kLink and kRename
  std::string to_name = {};
  bool no_replace = false;
  NamedInode inode = {};  // the inode that was found, created or linked
  std::map<std::string, NamedInode> listed = {};
  Instant began = {};
  Instant ended = kNever;
  int error = kUnanswered;  // 0 or an errno once the call has returned

  bool changes() const { return verb > NameVerb::kList; }
  // Whether the outcome is unknown: the call may take effect at any time, or never.
  bool is_open() const;
};

std::string describe(const NameCall& call);

class NameModel {
 public:
  // Records a call. The caller fills in the returned call, which the model owns.
  NameCall& begin(NameCall call) { return calls_.emplace_back(std::move(call)); }
  // Whether more calls would make the linearizability search too slow.
  bool is_used_up() const;

  // Reports kPosixModel if no order of the calls explains their results.
  Verdict find_violations(std::string_view name, Violations& violations) const;

 private:
  std::deque<NameCall> calls_;
};

}  // namespace dogfs::sim::posix
