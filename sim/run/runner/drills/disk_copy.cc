#include "sim/run/runner/drills/disk_copy.h"

#include "core/base/check.h"
#include "sim/world/disk_image.h"
#include "sim/world/host.h"

namespace dogfs::sim {

DiskCopy::DiskCopy(const DiskImage& image) : directories_{""} {
  for (size_t next = 0; next < directories_.size(); ++next) {
    const std::string parent = directories_[next];
    for (const DirectoryEntry& entry : image.list(parent).value_or(std::vector<DirectoryEntry>()))
      if (entry.is_directory)
        directories_.push_back(parent.empty() ? entry.name : parent + "/" + entry.name);
  }
  for (const std::string& path : image.durable_paths())
    files_[path] = image.find_durable(path)->durable();
}

void DiskCopy::forget(std::string_view directory) {
  const std::string prefix = std::string(directory) + "/";
  std::erase_if(directories_, [&](const std::string& path) { return path.starts_with(prefix); });
  std::erase_if(files_, [&](const auto& file) { return file.first.starts_with(prefix); });
}

void DiskCopy::restore_to(Host& host) const {
  host.lose_disk();
  DiskImage& image = host.disk_image();
  for (const std::string& path : directories_)
    if (!path.empty()) CHECK(image.make_directory(path), "{}", path);
  for (const auto& [path, bytes] : files_) {
    const auto file = image.open(path, OpenMode::kAlways);
    CHECK(file, "{}", path);
    if (!bytes.empty()) CHECK(image.write(*file, 0, Buffer::copy(bytes)), "{}", path);
    image.sync(*file, image.sync_mark(*file));
  }
  for (const std::string& path : directories_)
    CHECK(image.sync_directory(path, image.directory_mark()), "{}", path);
}

}  // namespace dogfs::sim
