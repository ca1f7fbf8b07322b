#include "sim/check/posix/segment_seeds.h"

#include <map>
#include <string>
#include <variant>

namespace dogfs::sim::posix {

// Equal payloads may share a seed: they are retries of one write, possibly under another path.
uint64_t check_segment_seeds(const std::vector<CommittedCommand>& commands,
                             Violations& violations) {
  std::map<std::string, const CommittedCommand*> first_uses;
  for (const CommittedCommand& committed : commands) {
    const auto* write = std::get_if<metadata::WriteInode>(&committed.command.operation);
    if (write == nullptr || !write->key) continue;
    const CommittedCommand& first =
        *first_uses.try_emplace(write->key->seed, &committed).first->second;
    if (std::get<metadata::WriteInode>(first.command.operation).bytes == write->bytes) continue;
    violations.add({.oracle = Oracle::kSecrecy, .when = committed.when},
                   "the write to {} at {} has the seed of the write at {}",
                   write->inode.opening.path, committed.position, first.position);
  }
  return first_uses.size();
}

}  // namespace dogfs::sim::posix
