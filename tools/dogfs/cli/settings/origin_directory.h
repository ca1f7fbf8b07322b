#pragma once
// OriginDirectory: identifies the directory in which a file was written, to detect copies. In a
// copy of a cluster's directory, the stored process ids, ports and paths still refer to the
// original. A moved directory keeps its identity: its inode and its creation time.

#include <filesystem>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"

namespace dogfs::tool {

class Settings;

struct OriginDirectory {
  std::string path;
  uint64_t device = 0;
  uint64_t inode = 0;
  int64_t born = 0;  // the birth time in nanoseconds; 0 if the file system has none

  // Reads the directory's identity. Errors: kNotFound, kDenied, kIo.
  static Result<OriginDirectory> of(const std::filesystem::path& directory);
  // Ignores the device number, which may change when the machine restarts.
  bool same_directory(const OriginDirectory& other) const {
    return inode == other.inode && born == other.born;
  }
  bool operator==(const OriginDirectory&) const = default;
};

nlohmann::json to_json(const OriginDirectory& home);
OriginDirectory origin_directory_from(const Settings& settings);

}  // namespace dogfs::tool
