#include "nodes/mount/locks/page_fence.h"

#include <algorithm>

namespace dogfs::mount {

bool PageFence::fences_off(InodeId file) const {
  const auto is_fenced = [this](uint32_t user) { return table_.is_fenced(user); };
  const auto is_file = [file](const auto& suspect) { return suspect.second.mapped_file == file; };
  return std::ranges::any_of(parts_.records.mappers_of(file), is_fenced) ||
         std::ranges::any_of(suspects_, is_file);
}

void PageFence::note_unlock(const LockHolder& holder) {
  if (!holder.is_lost) return;
  for (const InodeId file : parts_.records.mappable_by(holder.users()))
    suspects_[++last_suspect_] = {holder.record.file.file, file};
}

Task<> PageFence::purge(InodeId locked_file) {
  const auto suspects = suspects_;
  for (const auto& [number, suspect] : suspects) {
    if (suspect.locked_file != locked_file || !suspects_.contains(number)) continue;
    co_await parts_.kernel.invalidate(suspect.mapped_file.value, 0);
    suspects_.erase(number);
  }
}

}  // namespace dogfs::mount
