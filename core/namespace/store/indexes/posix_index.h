#pragma once
// PosixIndex: the facts that mounts need and no single row has. These are the name and the number
// of subdirectories of each directory, and the removed files that may still be open. It knows only
// the names that this metadata group holds.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class PosixIndex {
 public:
  std::optional<std::string_view> name_of(InodeId directory) const;
  uint32_t subdirectories(InodeId directory) const;
  // Removed files that are kept because a mount may have them open.
  const std::set<FileHandle>& lingering() const { return lingering_; }

  void account_name(const key::Parsed& parsed, std::string_view value, int sign);
  void account_file(FileHandle file, std::string_view value, int sign);

 private:
  std::map<InodeId, std::pair<InodeId, std::string>> directory_names_;  // parent and name
  std::map<InodeId, uint32_t> subdirectories_;
  std::set<FileHandle> lingering_;
};

}  // namespace dogfs::metadata
