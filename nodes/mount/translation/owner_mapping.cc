#include "nodes/mount/translation/owner_mapping.h"

#include <charconv>

#include "core/namespace/api/path.h"
#include "nodes/mount/errors.h"

namespace dogfs::mount {
namespace {

constexpr Duration kAccountsKeptFor = 1min;
constexpr size_t kAccountsKeptMax = 100'000;

}  // namespace

const std::string* OwnerMapping::own_name(Kind kind) const {
  static const std::string kNoGroup;
  if (!parts_.is_users()) return nullptr;
  if (kind == Kind::kUser) return &parts_.user->user;
  return parts_.user->groups.empty() ? &kNoGroup : &parts_.user->groups.front();
}

uint32_t OwnerMapping::own_id(Kind kind) const {
  return kind == Kind::kUser ? parts_.options.uid : parts_.options.gid;
}

bool OwnerMapping::begins_renewal(Instant& renew_at) const {
  if (parts_.env.now() < renew_at) return false;
  renew_at = parts_.env.now() + kAccountsKeptFor;
  return true;
}

// Uses an account's name only if that name resolves back to the same id.
Task<> OwnerMapping::fetch_name(Kind kind, uint32_t id) {
  const auto found = co_await accounts_.name_of(kind, id);
  if (!found)
    co_return parts_.env.log().warning("the name service fails for the id {}: errno {}", id,
                                       found.error());
  std::string name = found->value_or("");
  bool is_fit = !name.empty() && name.size() <= limits::kUserNameBytesMax && !name.starts_with('#');
  if (is_fit) {
    co_await fetch_id(kind, name);
    const auto back = ids_.find({kind, name});
    if (back == ids_.end()) co_return;
    is_fit = back->second.value == id;
  }
  if (names_.size() >= kAccountsKeptMax) names_.clear();
  names_[{kind, id}] = {is_fit ? std::move(name) : fmt::format("#{}", id),
                        parts_.env.now() + kAccountsKeptFor};
}

Task<> OwnerMapping::fetch_id(Kind kind, std::string name) const {
  ErrnoResult<std::optional<uint32_t>> found;
  // The C library would look up the part before a NUL byte.
  if (!name.contains('\0')) found = co_await accounts_.id_of(kind, name);
  if (!found)
    co_return parts_.env.log().warning("the name service fails for {}: errno {}",
                                       metadata::shown(name), found.error());
  if (ids_.size() >= kAccountsKeptMax) ids_.clear();
  ids_[{kind, std::move(name)}] = {*found, parts_.env.now() + kAccountsKeptFor};
}

Task<MountResult<std::string>> OwnerMapping::name_of(Kind kind, uint32_t id) {
  if (const std::string* own = own_name(kind); own != nullptr && id == own_id(kind)) co_return *own;
  if (parts_.options.numeric_ids) co_return fmt::format("#{}", id);
  if (!names_.contains({kind, id})) co_await fetch_name(kind, id);
  const auto known = names_.find({kind, id});
  if (known == names_.end()) co_return refuse(EIO);
  std::string name = known->second.value;
  if (begins_renewal(known->second.renew_at)) parts_.spawn(fetch_name(kind, id));
  co_return name;
}

std::optional<uint32_t> OwnerMapping::literal_id(Kind kind, const std::string& name) const {
  const std::string* own = own_name(kind);
  if (name.empty() || (own != nullptr && name == *own)) return own_id(kind);
  if (!name.starts_with('#')) return std::nullopt;
  uint32_t id = 0;
  const char* const end = name.data() + name.size();
  const auto read = std::from_chars(name.data() + 1, end, id);
  if (read.ec != std::errc() || read.ptr != end || id == UINT32_MAX) return std::nullopt;
  return id;
}

std::optional<uint32_t> OwnerMapping::shown_id(Kind kind, const std::string& name) const {
  if (const auto id = literal_id(kind, name)) return id;
  const auto known = ids_.find({kind, name});
  if (known == ids_.end()) return std::nullopt;
  const uint32_t id = known->second.value.value_or(kUnknownId);
  if (begins_renewal(known->second.renew_at)) parts_.spawn(fetch_id(kind, name));
  return id;
}

Task<MountResult<std::optional<uint32_t>>> OwnerMapping::id_of(Kind kind, std::string name) {
  if (const auto id = literal_id(kind, name)) co_return id;
  if (!shown_id(kind, name)) co_await fetch_id(kind, name);
  const auto known = ids_.find({kind, name});
  if (known == ids_.end()) co_return refuse(EIO);
  co_return known->second.value;
}

Task<std::vector<uint32_t>> OwnerMapping::groups_of(Caller caller) {
  std::vector<uint32_t> groups = co_await accounts_.groups_of(caller.thread);
  groups.push_back(caller.gid);
  co_return groups;
}

}  // namespace dogfs::mount
