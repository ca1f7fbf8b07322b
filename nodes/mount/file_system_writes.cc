// FileSystem: the kernel's write requests, which differ from the system calls that cause them
// (kernel/README.md).

#include <algorithm>
#include <cstdint>
#include <memory>
#include <tuple>
#include <utility>

#include "nodes/mount/errors.h"
#include "nodes/mount/file_system.h"

namespace dogfs::mount {
namespace {

constexpr uint64_t kGatheredBytesMax = limits::kMiB;
// A look at the system call costs more than the append, so a descriptor earns its looks over time.
constexpr Duration kLookEarnedEvery = 2ms;
constexpr int64_t kSavedLooksMax = 4096;

// The looks never resume: after a request of an unknown call, the next may be that call's middle.
void count_look(FileDescription& file, const ThreadCall& call, Instant now) {
  const int64_t earned =
      (now - std::exchange(file.last_look, now).value_or(now)) / kLookEarnedEvery;
  file.has_hidden_writer |= call.kind == ThreadCall::kUnknown && file.looks_left > 0;
  if (call.kind == ThreadCall::kUnknown)
    file.looks_left = 0;
  else if (call.vector_bytes > 0 || file.looks_left == UINT32_MAX)
    file.looks_left = UINT32_MAX;
  else
    file.looks_left = static_cast<uint32_t>(std::min(kSavedLooksMax, file.looks_left + earned - 1));
}

}  // namespace

Task<ErrnoResult<>> FileSystem::write(HandleNumber handle, WritePlace place, Buffer bytes) {
  const auto found = descriptions_.find(handle);
  // After a crash, the handle may be recalled between this call and the start of its task.
  if (found == descriptions_.end() || place.mapped)
    return write_whole(handle, place, std::move(bytes));
  const Description& file = found->second;
  const bool may_be_cut = place.appends && is_direct(file->mode) && file->looks_left > 0 &&
                          bytes.size() >= ThreadCall::kShortestCutBytes;
  if (may_be_cut || file->state().gathered.missing_bytes > 0)
    return gather_write(file, handle, place, std::move(bytes));
  return write_whole(handle, place, std::move(bytes));
}

Task<ErrnoResult<>> FileSystem::write_whole(HandleNumber handle, WritePlace place, Buffer bytes) {
  if (place.syncs) return write_durably(handle, place, std::move(bytes));
  return accept_write(handle, place, std::move(bytes));
}

// sync() reports a loss once, but each of several asynchronous writes in a lost batch has to fail.
Task<ErrnoResult<>> FileSystem::write_durably(HandleNumber handle, WritePlace place, Buffer bytes) {
  CO_TRY(file, description(handle));
  const std::shared_ptr<OpenState> state = file->inode->open;
  const uint64_t losses = state->losses;
  CO_TRY_VOID(co_await accept_write(handle, place, std::move(bytes)));
  CO_TRY_VOID(co_await sync(handle));
  if (state->losses != losses) co_return refuse(state->last_error);
  co_return ErrnoResult<>();
}

// Holds the parts of a writev(2) back until its last part has come.
Task<ErrnoResult<>> FileSystem::gather_write(Description file, HandleNumber handle,
                                             WritePlace place, Buffer bytes) {
  GatheredAppend& append = file->state().gathered;
  const bool continues = append.handle == handle && append.thread == place.thread &&
                         append.end == place.offset && bytes.size() <= append.missing_bytes;
  if (!continues) {
    append.missing_bytes = 0;
    co_await accept_gathered(file->inode);
    ThreadCall call;
    if (place.appends && is_direct(file->mode) && file->looks_left > 0)
      call = co_await parts_.kernel.call_of(place.thread);
    count_look(*file, call, parts_.env.now());
    if (call.vector_bytes <= bytes.size())
      co_return co_await write_whole(handle, place, std::move(bytes));
    CO_TRY_VOID(writable(handle));
    append = {.handle = handle,
              .thread = place.thread,
              .missing_bytes = call.vector_bytes,
              .is_too_long = call.vector_bytes > kGatheredBytesMax};
  }
  append.end = place.offset + bytes.size();
  append.missing_bytes -= bytes.size();
  if (append.is_too_long) co_return co_await write_whole(handle, place, std::move(bytes));
  append.parts.push_back(std::move(bytes));
  parts_.records.mark_gathering(handle, true);
  if (append.missing_bytes > 0) co_return ErrnoResult<>();
  co_return co_await write_gathered(file->inode, place.syncs);
}

// The kernel counts the earlier parts as written, so a failure is a lost write.
Task<ErrnoResult<>> FileSystem::write_gathered(InodePointer inode, bool syncs) {
  GatheredAppend& append = inode->open->gathered;
  const HandleNumber handle = append.handle;
  const Buffer bytes = Buffer::join(std::exchange(append.parts, {}));
  const WritePlace place{.offset = append.end - bytes.size(), .appends = true, .syncs = syncs};
  const auto written = co_await write_whole(handle, place, bytes);
  if (!written) parts_.records.note_loss(inode->file.file, written.error());
  parts_.records.mark_gathering(handle, append.handle == handle && !append.parts.empty());
  co_return written;
}

// A writev(2) ends early at a bad address, or when its caller is killed.
Task<> FileSystem::accept_gathered(InodePointer inode) {
  if (!inode->open->gathered.parts.empty())
    std::ignore = co_await write_gathered(std::move(inode), false);
}

}  // namespace dogfs::mount
