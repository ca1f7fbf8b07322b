#include "core/namespace/store/indexes/posix_index.h"

#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {

std::optional<std::string_view> PosixIndex::name_of(InodeId directory) const {
  const auto found = directory_names_.find(directory);
  if (found == directory_names_.end()) return std::nullopt;
  return found->second.second;
}

uint32_t PosixIndex::subdirectories(InodeId directory) const {
  const auto found = subdirectories_.find(directory);
  return found == subdirectories_.end() ? 0 : found->second;
}

// A transaction may write the new name of a directory before it erases the old name.
void PosixIndex::account_name(const key::Parsed& parsed, std::string_view value, int sign) {
  if (!peek_directory_name(value) || is_hidden_name(parsed.tail)) return;
  const InodeId parent(parsed.id);
  const InodeId directory = must_decode_dentry(value, parent).id;
  std::pair place(parent, std::string(parsed.tail));
  if (sign > 0) {
    ++subdirectories_[parent];
    directory_names_[directory] = std::move(place);
    return;
  }
  if (--subdirectories_[parent] == 0) subdirectories_.erase(parent);
  const auto known = directory_names_.find(directory);
  if (known != directory_names_.end() && known->second == place) directory_names_.erase(known);
}

void PosixIndex::account_file(FileHandle file, std::string_view value, int sign) {
  if (peek_file_state(value) != FileState::kDropped) return;
  if (sign < 0 || must_decode<FileRow>(value).posix.lingers) keep_in(lingering_, sign, file);
}

}  // namespace dogfs::metadata
