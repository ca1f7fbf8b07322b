// FileSystem: recovers the nodes, handles and uncommitted writes of a crashed worker.

#include <memory>
#include <string_view>
#include <utility>

#include "nodes/mount/file_system.h"

namespace dogfs::mount {
namespace {

constexpr std::string_view kOtherHistoryCause = "the metadata were recovered or imported meanwhile";

}  // namespace

Task<bool> FileSystem::recall(NodeNumber node) {
  if (node == kRootNode) co_return true;
  const auto handles = parts_.records.inherited(InodeId(node));
  if (handles.empty() && parts_.inodes.held(node)) co_return true;
  auto record = parts_.kernel_names.record_of(node);
  if (!record && !handles.empty())
    record = {handles.back().file, handles.back().directory.value, handles.back().name};
  if (record && record->file.home) {
    const auto recalled = co_await recall_file(*record);
    co_return recalled || !recalled.error().is_transient();
  }
  const auto directory = co_await recall_directory(InodeId(node));
  if (directory && !parts_.inodes.held(node)) parts_.inodes.hold(*directory);
  co_return directory || !directory.error().is_transient();
}

// No request is served before this has succeeded, so none sees a file without its accepted writes.
Task<MountResult<>> FileSystem::take_over_writes() {
  auto& files = parts_.journal.inherited();
  const uint64_t history = parts_.world().history();
  if (!world_.continues_last_worker())
    for (auto& [id, file] : std::exchange(files, {})) writes_.abandon(file, kOtherHistoryCause);
  for (auto& [id, file] : files) CO_TRY_VOID(co_await writes_.learn_outcome(&file));
  co_await calls_.fence_crashed_workers();
  if (files.empty()) co_return MountResult<>();
  // The crashed worker may not have heard of its eviction.
  if (const auto known = co_await registration_.announce();
      !known && MountFailure(known.error()).is_transient())
    co_return refuse(known.error());
  for (; !files.empty(); files.erase(files.begin())) {
    InheritedFile& file = files.begin()->second;
    const auto recalled = co_await recall_file(file.node);
    if (!recalled && recalled.error().is_transient()) co_return recalled;
    if (history != parts_.world().history())
      writes_.abandon(file, kOtherHistoryCause);
    else if (recalled)
      co_await writes_.take_over(parts_.inodes.get(file.node.file), &file);
    else
      writes_.abandon(file, "the file is out of reach");
  }
  co_return MountResult<>();
}

// Queries with a temporary inode, so that the id enters the table only if it is a directory.
Task<MountResult<InodePointer>> FileSystem::recall_directory(InodeId id) {
  const auto guess = std::make_shared<Inode>(parts_.inodes.new_inode({InodeId(), id}));
  guess->own_path = "/";
  const RequestTime asked = parts_.inodes.now();
  auto found = co_await calls_.inspect(guess);
  CO_TRY_VOID(found);
  if (!found->status.is_directory()) co_return refuse(ENOTDIR);
  InodePointer directory = parts_.inodes.get(guess->file);
  if (!directory->parent) directory->own_path = guess->own_path;
  parts_.inodes.accept(*directory, std::move(found->status), asked);
  co_return directory;
}

// Recovers a file and its handles. After a failure, the next request on it tries again.
Task<MountResult<>> FileSystem::recall_file(NodeRecord record) {
  InodePointer directory = parts_.inodes.held(record.directory).value_or(nullptr);
  if (!directory && record.directory != 0)
    directory = (co_await recall_directory(InodeId(record.directory))).value_or(nullptr);
  const InodePointer inode = parts_.inodes.get(record.file);
  if (!inode->status && directory) InodeTable::place(*inode, directory, record.name.data());
  if (!inode->status && !directory) inode->own_path = "/";
  for (const HandleRecord& handle : parts_.records.inherited(record.file.file))
    if (inode->ticket.ticket.empty()) inode->ticket = parts_.records.ticket_of(handle.handle);
  CO_TRY(found, co_await calls_.inspect(inode));
  const auto handles = parts_.records.inherited(record.file.file);
  // Give up on an encrypted file that was removed: no directory names its key for new writes.
  if (found.status.links == 0 && !inode->open && found.layout.key_name.empty() &&
      (handles.empty() || handles.back().is_encrypted))
    co_return refuse(ESTALE);
  // The kernel's name and mode of the file are from before the crash.
  inode->changed_until = parts_.env.now() + parts_.options.cache_for;
  if (inode->lookups == 0) parts_.inodes.hold(inode);
  for (const HandleRecord& handle : handles) {
    if (!inode->open) claims_.open(inode).writer = handle.writer;
    if (handle.mode.writes) inode->open->has_written = true;
    describe(inode, handle);
    FileDescription& file = *descriptions_.at(handle.handle);
    file.looks_left = 0;  // a writev(2) may be in progress
    file.has_hidden_writer = is_direct(handle.mode);
  }
  parts_.records.adopt(record.file.file);
  co_return MountResult<>();
}

}  // namespace dogfs::mount
