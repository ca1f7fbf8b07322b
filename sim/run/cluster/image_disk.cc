#include "sim/run/cluster/image_disk.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <ranges>

#include "core/chunk/shard_batch.h"
#include "sim/check/storage/shard_place.h"
#include "sim/world/disk_model.h"

namespace dogfs::sim {
namespace {

// So often a chunk server reads a file that gives errors, before it calls the file lost.
constexpr uint32_t kErrorsThatExcuse = 4;

uint32_t passing_errors_of(const DiskImage& image, const std::string& path) {
  uint32_t errors = 0;
  for (const auto& [file, count] : image.passing_errors())
    if (without_batch(file) == path) errors += count;
  return errors;
}

}  // namespace

std::string without_batch(std::string path) {
  static const std::string kBatches = std::string(kShardsFolder).append(chunk::kBatchPrefix);
  const size_t found = path.find(kBatches);
  if (found == std::string::npos) return path;
  const size_t begin = found + kShardsFolder.size() - 1;
  const size_t end = std::min(path.find('/', begin + 1), path.size());
  path.erase(begin, path.ends_with(chunk::kBatchIndexFile) ? std::string::npos : end - begin);
  return path;
}

// A disk that gives errors or hangs is given up, until its server is started again; one that does
// not say any more whose it is, for good.
bool ImageDisk::was_away() const {
  if (directories_.size() < 2) return false;
  if (model_ != nullptr && model_->stalled_until() == kNever) return true;
  const auto is_spoiled = [&](const std::string& path) {
    const DiskContent* content = image_.find_durable(path);
    return content != nullptr && content->spoiled();
  };
  for (const auto& directory : directories_)
    if (is_spoiled(prefix(directory) + "identity") &&
        is_spoiled(prefix(directory) + "identity.copy"))
      return true;
  const auto& counts = image_.counts();
  return std::ranges::any_of(
      std::array{DiskFault::kReadError, DiskFault::kWriteError, DiskFault::kSyncError,
                 DiskFault::kMetadataError, DiskFault::kLatentError, DiskFault::kDeadDisk},
      [&](DiskFault fault) { return counts[fault].took_effect > 0; });
}

bool ImageDisk::gave_trouble(const std::string& path) const {
  return std::ranges::any_of(directories_, [&](const std::string& directory) {
    const std::string whole = prefix(directory) + path;
    return std::ranges::count(image_.troubled(), whole, without_batch) > 0 ||
           passing_errors_of(image_, whole) >= kErrorsThatExcuse ||
           (image_.was_published(whole) && may_have_failed(directory));
  });
}

// A server judges a directory by the directory's own files, not by shards and logs; one of the two
// copies of its identity is enough. Without its only directory a server does not run.
bool ImageDisk::may_have_failed(const std::string& directory) const {
  if (directories_.size() < 2) return false;
  const std::string begins = prefix(directory);
  const auto failed = [this](const std::string& path) {
    return image_.troubled().contains(path) || image_.passing_errors().contains(path);
  };
  if (failed(directory) || (failed(begins + "identity") && failed(begins + "identity.copy")))
    return true;
  const auto is_own = [&](std::string_view path) {
    if (!path.starts_with(begins)) return false;
    path.remove_prefix(begins.size());
    if (path.ends_with(chunk::kBatchIndexFile)) return false;
    return !without_batch(std::string(path)).starts_with(kShardsFolder) &&
           !path.starts_with(kLogsFolder) && path != "identity" && path != "identity.copy";
  };
  return std::ranges::any_of(image_.troubled(), is_own) ||
         std::ranges::any_of(image_.passing_errors() | std::views::keys, is_own);
}

// Of several, one that was not spoiled.
std::optional<DurableDisk::File> ImageDisk::find(const std::string& path) const {
  std::optional<File> found;
  for (const auto& directory : directories_) {
    const DiskContent* content = image_.find_durable(prefix(directory) + path);
    if (content == nullptr)
      content =
          image_.find_durable(image_.follow_durable(prefix(directory) + path, chunk::kBatchPrefix));
    if (content == nullptr) continue;
    if (!found || found->spoiled)
      found = File{content->durable(), content->spoiled(), content->unreadable()};
  }
  return found;
}

std::vector<std::string> ImageDisk::files() const {
  std::vector<std::string> files;
  const auto paths = image_.durable_paths();
  for (const auto& directory : directories_) {
    const std::string begins = prefix(directory);
    for (const auto& path : paths)
      if (path.starts_with(begins) && !path.ends_with(chunk::kBatchIndexFile) &&
          (model_ == nullptr || !model_->is_dead(path)))
        files.push_back(without_batch(path.substr(begins.size())));
  }
  return files;
}

}  // namespace dogfs::sim
