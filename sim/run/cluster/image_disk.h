#pragma once
// ImageDisk: shows the oracles all disks of one chunk server as a single disk, whether or not the
// server runs. It caches nothing: every call reads the image, which must outlive it. Results stay
// valid until the image changes. Files on a permanently dead disk cannot be deleted, so find()
// returns them but files() omits them. Shards appear directly in `shards`, whichever batch holds
// them.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/check/raft/durable_disk.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {

class DiskModel;

// Maps "shards/batch-000001/x" to "shards/x", and a batch or its index to "shards".
std::string without_batch(std::string path);

class ImageDisk final : public DurableDisk {
 public:
  // `directories` are the data directories ("" for the root). `model` tells which are dead.
  ImageDisk(std::string name, const DiskImage& image, std::vector<std::string> directories = {""},
            const DiskModel* model = nullptr)
      : name_(std::move(name)),
        image_(image),
        directories_(std::move(directories)),
        model_(model) {}

  const std::string& name() const override { return name_; }
  bool was_lost() const override { return image_.counts()[DiskFault::kLostDisk].took_effect > 0; }
  bool was_away() const override;
  bool gave_trouble(const std::string& path) const override;
  std::optional<File> find(const std::string& path) const override;
  std::vector<std::string> files() const override;

 private:
  static std::string prefix(const std::string& directory) {
    return directory.empty() ? "" : directory + "/";
  }
  bool may_have_failed(const std::string& directory) const;

  const std::string name_;
  const DiskImage& image_;
  const std::vector<std::string> directories_;
  const DiskModel* model_;
};

}  // namespace dogfs::sim
