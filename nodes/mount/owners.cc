#include "nodes/mount/owners.h"

#include <charconv>

namespace dogfs::mount {

const std::string* Owners::own_name(Kind kind) const {
  static const std::string kNoGroup;
  if (!parts_.is_users()) return nullptr;
  if (kind == Kind::kUser) return &parts_.user->user;
  return parts_.user->groups.empty() ? &kNoGroup : &parts_.user->groups.front();
}

uint32_t Owners::own_id(Kind kind) const {
  return kind == Kind::kUser ? parts_.options.uid : parts_.options.gid;
}

std::string Owners::name_of(Kind kind, uint32_t id) const {
  if (const std::string* own = own_name(kind); own != nullptr && id == own_id(kind)) return *own;
  auto name = accounts_.name_of(kind, id);
  const bool is_fit = name && name->size() <= limits::kUserNameBytesMax && !name->empty() &&
                      !name->starts_with('#') && accounts_.id_of(kind, *name) == id;
  return is_fit ? *std::move(name) : fmt::format("#{}", id);
}

uint32_t Owners::id_of(Kind kind, const std::string& name) const {
  const std::string* own = own_name(kind);
  if (name.empty() || (own != nullptr && name == *own)) return own_id(kind);
  if (!name.starts_with('#')) return accounts_.id_of(kind, name).value_or(kNobody);
  uint32_t id = 0;
  const char* const end = name.data() + name.size();
  const auto read = std::from_chars(name.data() + 1, end, id);
  return read.ec == std::errc() && read.ptr == end && id != UINT32_MAX ? id : kNobody;
}

}  // namespace dogfs::mount
