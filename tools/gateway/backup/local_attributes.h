#pragma once
// LocalAttributes: gives a local inode the owner, mode, extended attributes, ACLs and times of a
// backed-up entry, as far as this user and this file system can. Owned by a local restore. Its
// calls block.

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

  // Sets the saved attributes on an open file or directory, given by its descriptor.
  Result<void> apply(int inode, const metadata::EntryImage& image);
  // Sets the saved attributes on a symbolic link or special file, without following it.
  Result<void> apply(int directory, const std::string& name, const metadata::EntryImage& image);

  // Returns a local inode's owner, group and mode. Ids that match `saved` keep its names for them.
  metadata::EntryImage rights_of(const struct stat& status, const metadata::EntryImage& saved);

 private:
  std::optional<uint32_t> id_of(const std::string& name, bool of_group);
  // Sets owner and group if possible. Returns the saved mode without bits that would now be unsafe.
  uint32_t set_owner(int directory, const std::string& name, const metadata::EntryImage& image);
  bool set_acl(int inode, const char* attribute, const metadata::PosixAcl& acl);

  std::function<void(const std::string&)> left_out_;
  uint32_t umask_;
  std::map<std::pair<std::string, bool>, std::optional<uint32_t>> ids_;
};

}  // namespace dogfs::tool
