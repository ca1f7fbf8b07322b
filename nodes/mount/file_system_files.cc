// FileSystem: the requests on open files.

#include <algorithm>

#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/set_id_bits.h"
#include "nodes/mount/caches/kept_opens.h"
#include "nodes/mount/caches/leased_rights.h"
#include "nodes/mount/errors.h"
#include "nodes/mount/file_system.h"
#include "nodes/mount/translation/acl_xattr.h"
#include "nodes/mount/translation/escaped_names.h"

namespace dogfs::mount {
namespace {

constexpr uint64_t kCopiedBytesMax = limits::kGiB;  // FUSE's reply has a 32-bit byte count
constexpr Duration kReleaseFollowsWithin = 100ms;
constexpr Duration kReleasePollEvery = 2ms;

uint32_t access_of(OpenMode mode) { return (mode.reads ? 4 : 0) | (mode.writes ? 2 : 0); }

MountResult<> unless_error(int error) { return error == 0 ? MountResult<>() : refuse(error); }

// Whether more of this write may follow: Linux sends an uncached, partial first page separately.
bool may_be_head_of_write(uint64_t offset, size_t length, uint32_t page_bytes) {
  return offset % page_bytes != 0 && (offset + length) % page_bytes == 0;
}

}  // namespace

MountResult<FileSystem::Description> FileSystem::description(HandleNumber handle) const {
  const auto found = descriptions_.find(handle);
  if (found == descriptions_.end()) return refuse(EBADF);
  if (found->second->is_revoked()) return refuse(EIO);
  return found->second;
}

MountResult<FileSystem::Description> FileSystem::readable(HandleNumber handle) const {
  if (parts_.records.hides_loss_from(handle)) return refuse(EIO);
  return description(handle);
}

MountResult<FileSystem::Description> FileSystem::writable(HandleNumber handle) {
  TRY(file, description(handle));
  if (!file->mode.writes) return refuse(EBADF);
  TRY_VOID(unless_error(parts_.records.report_to_write(handle)));
  return file;
}

// Appends bypass the page cache, which would split them and cache them at outdated offsets. The
// exception is a readable descriptor on a kernel that cannot map direct-I/O files.
bool FileSystem::is_direct(OpenMode mode) const {
  return mode.appends && (!mode.reads || parts_.kernel.maps_direct_files());
}

void FileSystem::describe(const InodePointer& inode, const HandleRecord& record) {
  OpenState& state = claims_.open(inode);
  ++state.handles;
  if (record.mode.writes) ++state.writing_handles;
  if (record.mode.writes && record.mode.reads) ++state.mappable_handles;
  descriptions_.emplace(record.handle,
                        std::make_shared<FileDescription>(inode, record.mode, record.uid));
}

// Programs may have read bytes that the file does not have any more, and would write them back.
void FileSystem::fail_open_file(Inode& inode) {
  for (const auto& [handle, file] : descriptions_) {
    if (file->inode.get() != &inode || std::exchange(file->has_lost_state, true)) continue;
    parts_.records.revoke(handle);
    parts_.env.log().warning(
        "{} was open during a recovery or an import, and has another state now; open it again",
        metadata::shown(inode.path()));
  }
  inode.open->places = nullptr;
  writes_.fail_outdated_changes(inode);
}

Opened FileSystem::add_handle(const Caller& caller, const InodePointer& inode, OpenMode mode) {
  HandleRecord record{.handle = ++parts_.handover.last_handle,
                      .file = inode->file,
                      .directory = inode->parent ? inode->parent->file.file : InodeId(),
                      .mode = mode,
                      .uid = caller.uid,
                      .writer = claims_.open(inode).writer,
                      .is_encrypted = inode->layout && !inode->layout->key_name.empty()};
  inode->name.copy(record.name.data(), record.name.size() - 1);
  parts_.records.add(record);
  describe(inode, record);
  return {record.handle, is_direct(mode)};
}

// An open can overtake the release of the last writer, which waits for its reads ahead. The two
// writers would then make one version. No release follows the flush of a duplicate.
Task<> FileSystem::await_late_release(InodePointer inode) {
  const std::shared_ptr<OpenState> state = inode->open;
  if (state->writing_handles == 0 || state->flushed_handles.size() < state->writing_handles)
    co_return;
  if (const std::shared_ptr<Event> read = state->last_read) co_await read->wait();
  for (const Instant deadline = parts_.env.now() + kReleaseFollowsWithin;
       !state->flushed_handles.empty() && parts_.env.now() < deadline;)
    co_await parts_.env.sleep(kReleasePollEvery);
  state->flushed_handles.clear();
}

Task<bool> FileSystem::may_open_unasked(InodePointer inode, OpenMode mode, bool retry) {
  if (!mode.writes && !retry && parts_.options.keep_for > Duration() &&
      co_await may_reopen(parts_, calls_, inode))
    co_return true;
  const RequestTime begun = parts_.inodes.now();
  co_await (retry ? leases_.resume(inode) : wanted_.note_use_of(inode, LeaseUse::kOpen));
  if (!parts_.inodes.is_leased(*inode) || (mode.writes && !parts_.leased.has_layout(*inode)))
    co_return false;
  if (parts_.may_be_user() && !opens_by_leased_rights(parts_, *inode, access_of(mode)))
    co_return false;
  if (mode.reads) inode->last_open = begun;
  co_return true;
}

// Asks again if the answer shows that the mount has got other rights, which the query must name.
Task<MountResult<metadata::InodeFound>> FileSystem::inspect_to_open(InodePointer inode,
                                                                    OpenMode mode) {
  metadata::InodeQuery query{.access = parts_.may_be_user() || mode.writes ? access_of(mode) : 0};
  if (mode.reads) query.locate = FileReads::range_to_locate(0);
  auto found = co_await calls_.inspect(inode, query);
  if (!found || query.access != 0 || !parts_.may_be_user()) co_return found;
  query.access = access_of(mode);
  co_return co_await calls_.inspect(inode, query);
}

Task<MountResult<Opened>> FileSystem::open_inode(Caller caller, InodePointer inode, OpenMode mode,
                                                 bool retry) {
  if (mode.writes && parts_.options.read_only) co_return refuse(EROFS);
  if (mode.writes && inode->open && inode->status->awaits_close) co_await await_late_release(inode);
  const RequestTime begun = parts_.inodes.now();
  if (co_await may_open_unasked(inode, mode, retry)) {
    if (!retry && begun.when < inode->suspect_until())
      co_return retries_.retry_open(caller.thread, inode->file.file.value);
    const Opened opened = add_handle(caller, inode, mode);
    // Only the answer to an append in flight tells whether it follows the bytes of another client.
    const bool is_appending = inode->open->is_committing &&
                              std::ranges::any_of(inode->open->batches, &WriteBatch::appends);
    if (is_appending && !co_await writes_.drain(inode)) ++inode->foreign_changes;
    co_await calls_.settle_caches(inode);
    co_return opened;
  }
  // Flush first: the cluster must know a new mode, and a reply during a commit would be ambiguous.
  if (inode->open && (parts_.is_users() || inode->open->is_committing))
    CO_TRY_VOID(co_await writes_.drain(inode));
  const uint32_t links = inode->status->links;
  auto found = co_await inspect_to_open(inode, mode);
  if (!found && found.error().is(metadata::Obstacle::kStale))
    co_return retry ? refuse(metadata::Obstacle::kMissing)
                    : retries_.retry_open(caller.thread, inode->file.file.value);
  if (!found) {
    // The name may have passed to another file, which the caller is allowed to open.
    const bool is_forbidden = found.error() == EPERM || found.error() == EACCES;
    co_return is_forbidden && !retry ? retries_.retry_open(caller.thread, inode->file.file.value)
                                     : refuse(found.error());
  }
  // Force a fresh lookup if a name or the mode may have changed: the kernel used its cached ones.
  const bool is_suspect = !found->moved_name.empty() || found->status.links < links ||
                          found->status.links == 0 || begun.when < inode->suspect_until();
  if (is_suspect && !retry) co_return retries_.retry_open(caller.thread, inode->file.file.value);
  if (mode.reads) inode->last_open = begun;
  const Opened opened = add_handle(caller, inode, mode);
  if (inode->open->is_committing && !co_await writes_.drain(inode)) ++inode->foreign_changes;
  reads_.remember(*inode, *std::move(found));
  co_await calls_.settle_caches(inode);
  co_return opened;
}

Task<ErrnoResult<Opened>> FileSystem::open(Caller caller, NodeNumber node, OpenMode mode) {
  if (caller.thread == 0) parts_.handover.has_unknown_threads = true;
  const bool retry = retries_.end_at_open(caller.thread, node);
  if (!parts_.inodes.held(node))
    co_return retry ? refuse(ENOENT) : retries_.retry_open(caller.thread, node);
  CO_TRY(inode, parts_.inodes.held(node));
  if (inode->is_directory()) co_return refuse(EISDIR);
  CO_TRY(opened, co_await open_inode(caller, inode, mode, retry || caller.thread == 0));
  parts_.records.hand_over(opened.handle, inode->ticket);
  co_return opened;
}

// Opens a file that another client created after both of the kernel's lookups. The kernel takes the
// file for new and checks no mode, so that is done here.
Task<MountResult<Created>> FileSystem::open_existing(Caller caller, InodePointer directory,
                                                     std::string name, OpenMode mode) {
  CO_TRY(inode, co_await calls_.look_up(std::move(directory), stored_name(name)));
  CO_TRY_VOID(co_await learn_owners(inode));
  const Stat stat = stat_of(*inode);
  if (stat.is_directory) co_return refuse(EISDIR);
  if (stat.type != metadata::FileType::kRegular) co_return refuse(EEXIST);
  if (needs_kernel_checks()) {
    CO_TRY(granted, co_await kernel_grants(owners_, caller, stat, inode->status->protection.acl,
                                           access_of(mode) | (mode.truncates ? 2 : 0)));
    if (!granted) co_return refuse(EACCES);
  }
  CO_TRY(opened, co_await open_inode(caller, inode, mode, true));
  MountResult<> cut;
  if (mode.truncates) cut = co_await change_inode(caller.uid, inode, {.reshape = {{.length = 0}}});
  if (!cut) {
    co_await release(opened.handle);
    co_return refuse(cut.error());
  }
  parts_.records.hand_over(opened.handle, inode->ticket);
  co_return Created{entry_for_kernel(inode), opened};
}

Task<ErrnoResult<Created>> FileSystem::create(Caller caller, NodeNumber directory, std::string name,
                                              uint32_t bits, OpenMode mode) {
  if (caller.thread == 0) parts_.handover.has_unknown_threads = true;
  const bool retry = retries_.end_at_create(caller.thread) || caller.thread == 0;
  const uint64_t writer = mode.writes ? parts_.env.random().next() | 1 : 0;
  for (int attempt = 1;; ++attempt) {
    const Instant asked = parts_.env.now();
    const auto made = co_await create_entry(caller, directory, name, {.mode = bits}, writer);
    if (made) {
      OpenState& state = claims_.open(*made);
      if (writer != 0) state.writer = writer;
      state.has_written = mode.writes;
      const Opened opened = add_handle(caller, *made, mode);
      parts_.records.hand_over(opened.handle, (*made)->ticket);
      co_return Created{barrier_.lend(directory, stored_name(name), entry_for_kernel(*made), asked),
                        opened};
    }
    if (made.error() == ESTALE)
      co_return retry ? refuse(ENOENT) : retries_.retry_open(caller.thread, directory);
    if (!made.error().is(Code::kExists) || mode.exclusive) co_return refuse(made.error());
    if (!retry) co_return retries_.retry_open(caller.thread, directory);
    CO_TRY(parent, parts_.inodes.held(directory));
    auto existing = co_await open_existing(caller, std::move(parent), name, mode);
    if (existing)
      existing->entry = barrier_.lend(directory, stored_name(name), existing->entry, asked);
    constexpr int kCreateAttemptsMax = 16;
    const bool is_gone =
        !existing && (existing.error().is(metadata::Obstacle::kMissing) ||
                      existing.error().is(Code::kNotFound) || existing.error() == ESTALE);
    if (!is_gone || attempt == kCreateAttemptsMax) co_return existing;
  }
}

Task<ErrnoResult<std::vector<Buffer>>> FileSystem::read(HandleNumber handle, uint64_t offset,
                                                        size_t length) {
  CO_TRY(file, readable(handle));
  file->inode->in_kernel.may_have_last_page = true;
  const auto ended = file->state().last_read = std::make_shared<Event>(parts_.env);
  const SetAtEnd at_end(*ended);
  if (file->state().hidden_appender == handle) WriteBack::end_append(*file->inode);
  if (std::ranges::any_of(file->state().batches, &WriteBatch::appends))
    CO_TRY_VOID(co_await writes_.drain(file->inode));
  // With direct I/O the kernel does not refresh the file's length before a read.
  if (is_direct(file->mode) && !parts_.inodes.is_fresh(*file->inode))
    CO_TRY_VOID(co_await calls_.inspect(file->inode));
  if (offset >= limits::kFileBytesMax || length == 0) co_return std::vector<Buffer>();
  const uint64_t stand_in = is_direct(file->mode) ? 0 : file->inode->stand_in_length_in_kernel();
  auto bytes = co_await reads_.read(file->inode, {offset, length});
  if (!bytes) co_return refuse(bytes.error() == EACCES ? EACCES : EIO);
  CO_TRY_VOID(readable(handle));
  uint64_t end = offset;
  for (const Buffer& piece : *bytes) end += piece.size();
  // The file's end may have come within reach, but the kernel would stop at the length that it has.
  if (offset < stand_in && stand_in <= end && stand_in < std::max(end, file->inode->status->length))
    co_return refuse(EIO);
  parts_.counts.read_bytes += end - offset;
  co_return bytes;
}

// The kernel clears set-id bits only for buffered writes, and the cluster only for a user's mount.
// Returns nothing if the mode stays.
std::optional<uint16_t> FileSystem::mode_after_write(const FileDescription& file) const {
  if (file.uid == 0 || parts_.is_users()) return std::nullopt;
  const uint32_t mode = stat_of(*file.inode).mode;
  const uint16_t cleared = metadata::without_set_id_bits(mode);
  return cleared == mode ? std::nullopt : std::optional(cleared);
}

Task<ErrnoResult<>> FileSystem::accept_write(HandleNumber handle, WritePlace place, Buffer bytes) {
  // The write-back of mapped pages ignores earlier errors: no program would see the failure.
  CO_TRY(file, place.mapped ? writer_of_pages(handle) : writable(handle));
  if (bytes.empty()) co_return ErrnoResult<>();
  if (fence_.fences_off(file->uid)) co_return refuse(EIO);
  const InodePointer& inode = file->inode;
  const bool uses_pages = place.mapped || !is_direct(file->mode);
  if (const auto mode = uses_pages ? std::nullopt : mode_after_write(*file))
    CO_TRY_VOID(co_await change_inode(file->uid, inode, {.attributes = {.mode = mode}}));
  const size_t length = bytes.size();
  const auto offset = place.appends ? std::nullopt : std::optional(place.offset);
  const bool may_continue = place.appends && uses_pages &&
                            may_be_head_of_write(place.offset, length, parts_.options.page_bytes);
  const UserIds users =
      place.mapped ? parts_.records.mappers_of(inode->file.file) : UserIds{file->uid};
  MountResult<> taken;
  do {  // Retry for mapped pages, which the kernel would not send again.
    taken = co_await writes_.write(users, inode, offset, bytes, may_continue);
  } while (place.mapped && !taken && taken.error().is_transient());
  CO_TRY_VOID(taken);
  const bool may_be_cut =
      place.appends && file->has_hidden_writer && length >= ThreadCall::kShortestCutBytes;
  file->state().hidden_appender = may_be_cut ? handle : 0;
  if (may_be_cut) writes_.await_hidden_rest(*inode);
  parts_.records.mark_unsynced(handle, true);
  parts_.counts.written_bytes += length;
  if (!place.mapped) file->state().flushed_handles.erase(handle);

  if (uses_pages) inode->in_kernel.may_have_last_page = true;
  if (uses_pages == place.appends) PageCache::drop_cached_pages(*inode);
  PageCache::keep_pages(*inode, WriteBack::shown_status(*inode).length);
  if (place.appends && !uses_pages) co_await pages_.drop_last_page(inode, place.offset);
  co_return ErrnoResult<>();
}

Task<ErrnoResult<>> FileSystem::flush(HandleNumber handle, uint64_t lock_owner) {
  const auto found = descriptions_.find(handle);
  if (found == descriptions_.end()) {
    std::ignore = co_await unlock(handle, {.owner = lock_owner});
    co_return refuse(EBADF);
  }
  const Description file = found->second;
  if (file->mode.writes) file->state().flushed_handles.insert(handle);
  if (file->state().hidden_appender == handle) WriteBack::end_append(*file->inode);
  if (file->state().gathered.handle == handle) co_await accept_gathered(file->inode);
  MountResult<> stored;
  if (file->mode.writes) stored = co_await writes_.drain(file->inode);
  std::ignore = co_await unlock(handle, {.owner = lock_owner});
  if (!file->mode.writes || !stored) co_return stored;
  co_return unless_error(file->is_revoked() ? EIO : parts_.records.report_to_close(handle));
}

// The kernel sends fsync only between writes, so the last append is complete.
Task<ErrnoResult<>> FileSystem::sync(HandleNumber handle) {
  CO_TRY(file, description(handle));
  co_await accept_gathered(file->inode);
  WriteBack::end_append(*file->inode);
  CO_TRY_VOID(co_await writes_.drain(file->inode));
  if (!co_await calls_.confirm_state(file->inode)) co_return refuse(EIO);
  if (file->state().batches.empty()) parts_.records.mark_unsynced(handle, false);
  CO_TRY_VOID(unless_error(parts_.records.report_to_sync(handle)));
  co_return unless_error(file->is_revoked() ? EIO : 0);
}

// A file's version ends here and not in flush(), since mapped pages are written after close(2). It
// ends before the first wait, since the next open may follow at once.
Task<> FileSystem::release(HandleNumber handle) {
  for (const auto& request : unlocks_at_release(handle)) {
    page_fence_.note_unlock(*request.holder);
    locks_.begin_unlock(request);
  }
  const InodeId id = parts_.records.file_of(handle);
  parts_.records.remove(handle);
  const auto found = descriptions_.extract(handle);
  if (!found) co_return co_await page_fence_.purge(id);
  const Description& file = found.mapped();
  OpenState& state = file->state();
  state.flushed_handles.erase(handle);
  if (file->mode.writes && file->mode.reads) --state.mappable_handles;
  if (file->mode.writes && --state.writing_handles == 0) writes_.close(file->inode);
  co_await page_fence_.purge(id);
  if (file->mode.writes) std::ignore = co_await writes_.drain(file->inode);
  if (const std::shared_ptr<Event> unlocked = state.last_unlock)
    co_await unlocked->wait_for(parts_.options.timeout);
  --state.handles;
  claims_.close_if_idle(file->inode);
}

Task<ErrnoResult<>> FileSystem::allocate(HandleNumber handle, metadata::FileRange range,
                                         bool zeroes, bool keeps_length) {
  CO_TRY(file, writable(handle));
  if (range.offset > limits::kFileBytesMax || range.length > limits::kFileBytesMax - range.offset)
    co_return refuse(EFBIG);
  metadata::ContentChange change{.length_min = keeps_length ? 0 : range.end()};
  if (zeroes) change.hole = range;
  if (!zeroes && keeps_length) co_return ErrnoResult<>();
  CO_TRY_VOID(co_await change_inode(file->uid, file->inode, {.reshape = std::move(change)}));
  PageCache::keep_pages(*file->inode, file->inode->status->length);
  co_return ErrnoResult<>();
}

Task<ErrnoResult<uint64_t>> FileSystem::seek(HandleNumber handle, uint64_t offset, bool to_data) {
  CO_TRY(file, description(handle));
  // The kernel does not write the dirty pages of mappings before it asks, and they may fill holes.
  CO_TRY_VOID(co_await writes_.drain(file->inode));
  const metadata::InodeStatus& status = *file->inode->status;
  if (file->state().mappable_handles > 0 && status.data_bytes < status.length &&
      offset < status.length) {
    co_await parts_.kernel.invalidate(parts_.inodes.number_of(*file->inode), offset);
    CO_TRY_VOID(co_await writes_.drain(file->inode));
  }
  CO_TRY_VOID(readable(handle));
  co_return co_await reads_.seek(file->inode, offset, to_data);
}

Task<ErrnoResult<uint64_t>> FileSystem::copy_range(HandleNumber from, uint64_t from_offset,
                                                   HandleNumber to, metadata::FileRange range) {
  CO_TRY(source, description(from));
  CO_TRY(target, writable(to));
  if (range.length == 0) co_return 0;
  if (range.offset >= limits::kFileBytesMax) co_return refuse(EFBIG);
  CO_TRY_VOID(co_await writes_.drain(source->inode));
  CO_TRY_VOID(readable(from));
  metadata::ContentChange change{
      .ranges = {{range.offset, std::min(range.length, kCopiedBytesMax)}},
      .copied = {{.offset = from_offset}}};
  const auto copied = co_await writes_.commit_now(
      target->uid, target->inode, {.reshape = std::move(change), .source = source->inode});
  // If other groups' rows do not fit one log entry, let the kernel copy the bytes.
  if (!copied && copied.error().is(Code::kTooLarge)) co_return refuse(EXDEV);
  co_return copied;
}

}  // namespace dogfs::mount
