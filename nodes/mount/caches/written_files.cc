#include "nodes/mount/caches/written_files.h"

#include <utility>
#include <vector>

namespace dogfs::mount {
namespace {

constexpr size_t kWrittenFilesMemoryShare = 32;
// The kernel keeps the pages of larger files (page_cache.h).
constexpr size_t kWrittenFileBytesMax = 64 * limits::kKiB;
constexpr size_t kWrittenFileOverhead = 256;

}  // namespace

WrittenFiles::WrittenFiles(size_t memory_bytes)
    : bytes_max_(memory_bytes / kWrittenFilesMemoryShare) {}

void WrittenFiles::note_commit(const WriteBatch& batch, const metadata::InodeStatus& status) {
  const InodeId id = status.file.file;
  if (batch.bytes.empty() && !batch.reshape) {
    const auto known = files_.find(id);
    if (known != files_.end() && known->second->version.changes + 1 == status.changes)
      known->second->version.changes = status.changes;
    return;
  }
  drop(id);
  if (batch.reshape || status.length > kWrittenFileBytesMax ||
      batch.bytes.ranges() != std::vector{metadata::FileRange{0, status.length}})
    return;
  auto copy = MutableBuffer::zeroed(status.length);
  batch.bytes.overlay_onto(copy.span(), 0);
  files_[id] =
      oldest_first_.insert(oldest_first_.end(), {{id, status.changes}, std::move(copy).freeze()});
  bytes_ += status.length + kWrittenFileOverhead;
  while (bytes_ > bytes_max_) drop(oldest_first_.front().version.file);
}

const Buffer* WrittenFiles::find(const metadata::InodeStatus& status) const {
  const auto known = files_.find(status.file.file);
  if (known == files_.end()) return nullptr;
  const File& file = *known->second;
  return file.version.changes == status.changes && file.bytes.size() == status.length ? &file.bytes
                                                                                      : nullptr;
}

void WrittenFiles::clear() {
  while (!files_.empty()) drop(files_.begin()->first);
}

void WrittenFiles::drop(InodeId file) {
  const auto known = files_.extract(file);
  if (!known) return;
  bytes_ -= known.mapped()->bytes.size() + kWrittenFileOverhead;
  oldest_first_.erase(known.mapped());
}

}  // namespace dogfs::mount
