#include "nodes/mount/caches/last_misses.h"

#include <utility>

#include "core/base/mutation.h"

namespace dogfs::mount {
namespace {

constexpr size_t kMissingThreadsMax = 1024;

}  // namespace

void LastMisses::note(uint32_t thread, const InodePointer& directory, std::string name,
                      Asked asked) {
  if (misses_.size() >= kMissingThreadsMax) misses_.clear();
  if (thread != 0) misses_[thread] = {directory, std::move(name), asked};
}

// A wrong miss costs a refused log entry. So a miss serves once, and briefly.
bool LastMisses::precedes_creation(uint32_t thread, const Inode& directory,
                                   const std::string& name) {
  const auto found = misses_.find(thread);
  if (found == misses_.end() || found->second.name != name ||
      found->second.directory.lock().get() != &directory)
    return false;
  const Asked asked = misses_.extract(found).mapped().asked;
  if (!parts_.inodes.is_recent(asked.when) || asked.own_changes < directory.own_change)
    return false;
  // Mutant M5400: a thread that only opens a file is told of its last miss, too.
  return parts_.kernel.is_creating(thread) || MUTANT("M5400");
}

}  // namespace dogfs::mount
