// FileSystem: recovers the nodes and handles that the kernel still has from a crashed worker.

#include <memory>
#include <utility>

#include "nodes/mount/file_system.h"

namespace dogfs::mount {

Task<> FileSystem::recall(NodeNumber node) {
  if (node == kRootNode) co_return;
  if (const auto handles = parts_.records.inherited(InodeId(node)); !handles.empty())
    co_return co_await recall_file(handles.back());
  if (parts_.inodes.held(node)) co_return;
  const InodePointer directory = co_await recall_directory(InodeId(node));
  if (directory && !parts_.inodes.held(node)) parts_.inodes.hold(directory);
}

// Queries with a temporary inode, so that the id enters the table only if it is a directory.
Task<InodePointer> FileSystem::recall_directory(InodeId id) {
  const auto guess = std::make_shared<Inode>(Inode{.file = {InodeId(), id}, .own_path = "/"});
  const RequestTime asked = parts_.inodes.now();
  auto found = co_await calls_.inspect(guess);
  if (!found || !found->status.is_directory()) co_return nullptr;
  InodePointer directory = parts_.inodes.get(guess->file);
  if (!directory->parent) directory->own_path = guess->own_path;
  parts_.inodes.accept(*directory, std::move(found->status), asked);
  co_return directory;
}

// Recovers a file that was open at the crash. After a failure, the next request on it tries again.
Task<> FileSystem::recall_file(HandleRecord record) {
  InodePointer directory;
  if (record.directory) directory = co_await recall_directory(record.directory);
  const InodePointer inode = parts_.inodes.get(record.file);
  if (!inode->status && directory) InodeTable::place(*inode, directory, record.name.data());
  if (!inode->status && !directory) inode->own_path = "/";
  const auto found = co_await calls_.inspect(inode);
  // Give up on an encrypted file that was removed: no directory names its key for new writes.
  if (!found || (found->status.links == 0 && !inode->open && record.is_encrypted &&
                 found->layout.key_name.empty()))
    co_return;
  for (const HandleRecord& handle : parts_.records.inherited(record.file.file)) {
    if (!inode->open) claims_.open(inode).writer = handle.writer;
    if (handle.mode.writes) inode->open->has_written = true;
    describe(inode, handle);
    if (inode->lookups == 0) parts_.inodes.hold(inode);
  }
  parts_.records.adopt(record.file.file);
}

}  // namespace dogfs::mount
