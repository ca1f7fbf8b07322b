#pragma once
// DiskCopy: the durable contents of a simulated disk at one moment, as a snapshot of its machine
// would keep them. A value.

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

  // Removes the directory's contents from the copy.
  void forget(std::string_view directory);
  // Switches the host off, and gives it a new disk with this content.
  void restore_to(Host& host) const;

 private:
  std::vector<std::string> directories_;  // parents before their children; "" first
  std::map<std::string, std::string> files_;
};

}  // namespace dogfs::sim
