// FileSystem: the requests on attributes, extended attributes and free space.

#include "nodes/mount/errors.h"
#include "nodes/mount/file_system.h"
#include "nodes/transport/session.h"

namespace dogfs::mount {
namespace {

constexpr std::string_view kUserNamespace = "user.";
constexpr uint32_t kWriteAccess = 2;
constexpr uint32_t kAnyExecuteBits = 0111;
constexpr Duration kServersKeptFor = 5s;
// The metadata have no limit of entries, and some programs refuse a file system that shows none.
constexpr uint64_t kEntriesShown = uint64_t{1} << 32;

bool is_shown_label(std::string_view name) { return !name.starts_with("s3."); }

// The label of an extended attribute.
Outcome<std::string> label_of(std::string_view name) {
  if (!name.starts_with(kUserNamespace)) return refuse(EOPNOTSUPP);
  name.remove_prefix(kUserNamespace.size());
  if (name.empty()) return refuse(EINVAL);
  if (name.size() > limits::kLabelNameBytesMax) return refuse(ERANGE);
  if (!is_shown_label(name)) return refuse(EPERM);
  return std::string(name);
}

}  // namespace

// An inode that this mount has removed may be gone, and still be open as a directory or by O_PATH.
Task<Outcome<Stat>> FileSystem::stat(NodeNumber node) {
  CO_TRY(inode, parts_.inodes.held(node));
  if (parts_.inodes.is_fresh(*inode)) co_return stat_of(*inode);
  const auto found = co_await calls_.inspect(inode);
  if (!found && (found.error() != ESTALE || !inode->removed)) co_return refuse(found.error());
  co_return stat_of(*inode);
}

metadata::AttributeChange FileSystem::attributes_of(const Inode& inode,
                                                    const StatChange& change) const {
  metadata::AttributeChange out{.modified = change.modified, .accessed = change.accessed};
  if (change.mode) out.mode = static_cast<uint16_t>(*change.mode & 07777);
  if (change.uid) out.owner = owners_.name_of(Owners::Kind::kUser, *change.uid);
  if (change.gid) out.group = owners_.name_of(Owners::Kind::kGroup, *change.gid);
  if (!parts_.is_users()) return out;
  // Programs give files the ids that they show already, which the cluster might refuse.
  const Stat shown = stat_of(inode);
  if (change.uid == shown.uid) out.owner.reset();
  if (change.gid == shown.gid) out.group.reset();
  return out;
}

// Only a change that the cluster will not refuse can wait for the bytes of the file. A mode that
// takes rights away must hold at once, and after a crash.
bool FileSystem::may_defer(const Inode& inode, const metadata::AttributeChange& change) const {
  if (!inode.open || inode.open->writing_handles == 0 || claims_.is_fenced()) return false;
  if (change.mode && (stat_of(inode).mode & ~uint32_t{*change.mode}) != 0) return false;
  return !parts_.is_users() ||
         (inode.status->owner == parts_.user->user && !change.owner && !change.group);
}

Task<Outcome<>> FileSystem::change_inode(InodePointer inode, WriteBack::Immediate change) {
  if (parts_.options.read_only) co_return refuse(EROFS);
  if (!inode->is_directory()) {
    CO_TRY_VOID(co_await writes_.commit_now(std::move(inode), std::move(change)));
    co_return Outcome<>();
  }
  if (change.reshape) co_return refuse(EISDIR);
  CO_TRY_VOID(co_await claims_.confirm());
  // The time of a name that is not passed on yet would lose against this change.
  if (!change.attributes.modified) change.attributes.modified = inode->unsent_time;
  inode->unsent_time.reset();
  CO_TRY(done, co_await change_names({inode}, [&]() -> metadata::Operation {
           return metadata::WriteInode{.inode = inode->full_name(), .change = change.attributes};
         }));
  parts_.inodes.outdate(*inode);
  parts_.inodes.accept(*inode, std::move(done.status), parts_.inodes.now());
  co_return Outcome<>();
}

Task<Outcome<Stat>> FileSystem::set_stat(NodeNumber node, StatChange change, HandleNumber handle) {
  CO_TRY(inode, parts_.inodes.held(node));
  if (parts_.options.read_only) co_return refuse(EROFS);
  metadata::AttributeChange attributes = attributes_of(*inode, change);
  if (change.length) {
    if (*change.length > limits::kFileBytesMax) co_return refuse(EFBIG);
    if (handle != 0) CO_TRY_VOID(writable(handle));
    if (handle == 0 && parts_.is_users())
      CO_TRY_VOID(co_await calls_.inspect(inode, {.access = kWriteAccess}));
    CO_TRY_VOID(co_await change_inode(
        inode, {.reshape = {{.length = change.length}}, .attributes = std::move(attributes)}));
  } else if (may_defer(*inode, attributes)) {
    writes_.defer(inode, attributes);
  } else if (attributes != metadata::AttributeChange()) {
    CO_TRY_VOID(co_await change_inode(inode, {.attributes = std::move(attributes)}));
  }
  co_return stat_of(*inode);
}

Task<Outcome<>> FileSystem::access(NodeNumber node, uint32_t mask) {
  CO_TRY(inode, parts_.inodes.held(node));
  if ((mask & kWriteAccess) != 0 && parts_.options.read_only) co_return refuse(EROFS);
  if (mask == 0) co_return Outcome<>();
  co_await writes_.drain(inode);
  CO_TRY_VOID(co_await calls_.inspect(inode, {.access = mask}));
  // The cluster lets anybody do anything with a file that has no mode.
  if ((mask & 1) != 0 && !inode->is_directory() && (stat_of(*inode).mode & kAnyExecuteBits) == 0)
    co_return refuse(EACCES);
  co_return Outcome<>();
}

// In bytes of files of that policy.
Task<Outcome<Space>> FileSystem::cluster_space(placement::Policy policy) {
  if (!servers_ || parts_.env.now() - servers_asked_ >= kServersKeptFor) {
    auto map = co_await parts_.puts.session.query_for<placement::MapChanges>(metadata::MapQuery{});
    if (!map) co_return calls_.failure(parts_.options.path, map.error());
    servers_ = std::move(map->value);
    servers_asked_ = parts_.env.now();
  }
  Space out{.entries = kEntriesShown, .free_entries = kEntriesShown};
  for (const placement::Node& node : servers_->nodes) {
    if (node.kind != placement::NodeKind::kChunk || node.state == placement::NodeState::kGone)
      continue;
    out.bytes += node.capacity_bytes / policy.width() * policy.data_shards();
    if (node.state == placement::NodeState::kLive)
      out.free_bytes += node.free_bytes() / policy.width() * policy.data_shards();
  }
  co_return out;
}

Task<Outcome<Space>> FileSystem::space(NodeNumber node) {
  CO_TRY(inode, parts_.inodes.held(node));
  CO_TRY(found, co_await calls_.inspect(inode, {.room = true}));
  CO_TRY(out, co_await cluster_space(found.layout.policy));
  if (found.bytes) {
    out.bytes = found.bytes->most;
    out.free_bytes = std::min(out.free_bytes, found.bytes->left);
  }
  if (found.entries) {
    out.entries = found.entries->most;
    out.free_entries = found.entries->left;
  }
  co_return out;
}

// Other namespaces are answered here: the kernel asks for security.capability at every write.
Task<Outcome<std::string>> FileSystem::get_xattr(NodeNumber node, std::string name) {
  const auto label = label_of(name);
  if (!label) co_return refuse(name.starts_with("system.") ? EOPNOTSUPP : ENODATA);
  CO_TRY(inode, parts_.inodes.held(node));
  CO_TRY(found, co_await calls_.inspect(inode, {.labels = true}));
  for (metadata::Label& one : found.labels)
    if (one.kind == metadata::LabelKind::kXattr && one.name == *label)
      co_return std::move(one.value);
  co_return refuse(ENODATA);
}

Task<Outcome<std::vector<std::string>>> FileSystem::list_xattrs(NodeNumber node) {
  CO_TRY(inode, parts_.inodes.held(node));
  CO_TRY(found, co_await calls_.inspect(inode, {.labels = true}));
  std::vector<std::string> names;
  for (const metadata::Label& label : found.labels)
    if (label.kind == metadata::LabelKind::kXattr && is_shown_label(label.name) &&
        !label.name.contains('\0') &&
        kUserNamespace.size() + label.name.size() <= limits::kLabelNameBytesMax)
      names.push_back(std::string(kUserNamespace) + label.name);
  co_return names;
}

Task<Outcome<>> FileSystem::set_xattr(NodeNumber node, std::string name,
                                      std::optional<std::string> value,
                                      std::optional<bool> exists) {
  if (!value && name.starts_with("security.")) co_return refuse(ENODATA);
  CO_TRY(label, label_of(name));
  CO_TRY(inode, parts_.inodes.held(node));
  if (value && value->size() > limits::kLabelsBytesMax) co_return refuse(E2BIG);
  metadata::AttributeChange change{.label_exists = value ? exists : true};
  change.label = {.name = std::move(label), .value = std::move(value)};
  const auto done = co_await change_inode(inode, {.attributes = std::move(change)});
  if (!done && done.error() == E2BIG) co_return refuse(ENOSPC);  // all of them together
  co_return done;
}

}  // namespace dogfs::mount
