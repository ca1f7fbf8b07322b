#pragma once
// LocalAttributes: gives a local inode the owner, mode, extended attributes, ACLs and times of an
// image, as far as this user and this file system can. Owned by a local restore. Its calls block.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <sys/stat.h>

#include "core/base/error.h"
#include "core/namespace/api/images/entry_image.h"

namespace dogfs::tool {

class LocalAttributes {
 public:
  // `left_out` gets a note about each attribute that cannot be kept.
  explicit LocalAttributes(std::function<void(const std::string&)> left_out);

  // For an open file or directory.
  Result<void> apply(int inode, const metadata::EntryImage& image);
  // For a symbolic link or a special file, which is not followed.
  Result<void> apply(int directory, const std::string& name, const metadata::EntryImage& image);

  // The owner, group and mode of a local inode. Where an id is that of `saved`, so is the spelling.
  metadata::EntryImage rights_of(const struct stat& status, const metadata::EntryImage& saved);

 private:
  std::optional<uint32_t> id_of(const std::string& name, bool of_group);
  // Returns the mode that the inode may have then.
  uint32_t set_owner(int directory, const std::string& name, const metadata::EntryImage& image);
  bool set_acl(int inode, const char* attribute, const metadata::PosixAcl& acl);

  std::function<void(const std::string&)> left_out_;
  uint32_t umask_;
  std::map<std::pair<std::string, bool>, std::optional<uint32_t>> ids_;
};

}  // namespace dogfs::tool
