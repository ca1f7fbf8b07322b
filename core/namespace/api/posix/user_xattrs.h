#pragma once
// The labels that a mount shows as extended attributes in the namespace "user". The gateways keep
// their own state in the other labels. Pure.

#include <string_view>

#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

inline bool is_user_xattr_name(std::string_view name) { return !name.starts_with("s3."); }
inline bool is_user_xattr(const Label& label) {
  return label.kind == LabelKind::kXattr && is_user_xattr_name(label.name);
}

}  // namespace dogfs::metadata
