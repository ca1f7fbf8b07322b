#include "tools/mount/fuse_locks.h"

#include <memory>
#include <optional>

#include <sys/file.h>

#include "tools/mount/fuse_dispatcher.h"
#include "tools/mount/fuse_values.h"

namespace dogfs::tool {
namespace {

// A signal to the program that waits for the lock interrupts the wait.
void set_lock(fuse_req_t request, const fuse_file_info& file, metadata::FileLock lock, bool waits) {
  FuseDispatcher& shell = dispatcher_of(request);
  const mount::HandleNumber handle = FuseDispatcher::own_handle(file);
  if (lock.whole) lock.process = caller_of(request).thread;
  const auto interrupt = waits ? std::make_shared<Event>(shell.env) : nullptr;
  shell.answer({.request = request, .name = "lock", .handle = handle, .interrupt = interrupt},
               shell.files.lock(caller_of(request), handle, lock, interrupt.get()));
}

}  // namespace

void on_setlk(fuse_req_t request, fuse_ino_t /*node*/, fuse_file_info* file, struct flock* lock,
              int waits) {
  set_lock(request, *file, range_lock_of(*lock, file->lock_owner), waits != 0);
}

void on_flock(fuse_req_t request, fuse_ino_t /*node*/, fuse_file_info* file, int operation) {
  set_lock(request, *file, whole_file_lock_of(operation, file->lock_owner),
           (operation & LOCK_NB) == 0);
}

void on_getlk(fuse_req_t request, fuse_ino_t /*node*/, fuse_file_info* file, struct flock* lock) {
  FuseDispatcher& shell = dispatcher_of(request);
  shell.answer(
      {request, "test_lock"},
      shell.files.test_lock(FuseDispatcher::own_handle(*file),
                            range_lock_of(*lock, file->lock_owner)),
      [](fuse_req_t asked, const mount::ErrnoResult<std::optional<metadata::FileLock>>& found) {
        const struct flock values = fuse_lock(*found);
        ::fuse_reply_lock(asked, &values);
      });
}

}  // namespace dogfs::tool
