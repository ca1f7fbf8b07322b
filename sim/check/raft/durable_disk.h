#pragma once
// DurableDisk: an oracle's view of one chunk server's disk. It shows only the data that would
// remain if power failed now and nothing unsynced survived. A run backs it with a simulated disk;
// tests use a fake. Views stay valid until the disk changes.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::sim {

class DurableDisk {
 public:
  struct File {
    std::string_view bytes;
    // A fault (bit rot, an unreadable sector, a misdirected write) corrupted bytes of the file, and
    // they have not been overwritten since.
    bool spoiled = false;
    bool unreadable = false;  // the file has an unreadable sector
  };

  virtual ~DurableDisk() = default;
  // The machine's name, which is also its node's name in the cluster map.
  virtual const std::string& name() const = 0;
  // Whether the disk was ever replaced by an empty disk.
  virtual bool was_lost() const = 0;
  // Whether one of the machine's disks was ever out of use. Files that were deleted meanwhile are
  // still on that disk, and are orphans when it returns.
  virtual bool was_away() const { return false; }
  // Whether the server had reason to consider this file lost: it read the file while the file was
  // corrupt, failed to change it, or repeatedly failed to read it; or the file's whole data
  // directory failed.
  virtual bool gave_trouble(const std::string& /*path*/) const { return true; }
  virtual std::optional<File> find(const std::string& path) const = 0;
  // The paths of all files, in one order on every call.
  virtual std::vector<std::string> files() const = 0;
};

}  // namespace dogfs::sim
