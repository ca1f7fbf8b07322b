#pragma once
// DiskCopy: what a simulated disk holds durably at one moment, as a snapshot of its machine would
// keep it. A value.

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::sim {

class DiskImage;
class Host;

class DiskCopy {
 public:
  explicit DiskCopy(const DiskImage& image);

  // All that lies in the directory.
  void forget(std::string_view directory);
  // Switches the host off, and gives it a new disk with this content.
  void restore_to(Host& host) const;

 private:
  std::vector<std::string> directories_;  // each behind its parent; "" first
  std::map<std::string, std::string> files_;
};

}  // namespace dogfs::sim
