#include "tools/mount/fuse_locks.h"

#include <optional>

#include <sys/file.h>

#include "tools/mount/fuse_shell.h"
#include "tools/mount/fuse_values.h"

namespace dogfs::tool {
namespace {

// A signal to the program that waits for the lock interrupts the wait.
Task<mount::Outcome<>> wait_for_lock(fuse_req_t request, mount::HandleNumber handle,
                                     metadata::FileLock lock) {
  FuseShell& shell = shell_of(request);
  Event interrupt(shell.env);
  ::fuse_req_interrupt_func(
      request, [](fuse_req_t, void* event) { static_cast<Event*>(event)->set(); }, &interrupt);
  const auto locked = co_await shell.files.lock(handle, lock, &interrupt);
  ::fuse_req_interrupt_func(request, nullptr, nullptr);
  co_return locked;
}

void set_lock(fuse_req_t request, const fuse_file_info& file, metadata::FileLock lock, bool waits) {
  FuseShell& shell = shell_of(request);
  const mount::HandleNumber handle = shell.own_handle(file);
  shell.answer({request, "lock"}, waits ? wait_for_lock(request, handle, lock)
                                        : shell.files.lock(handle, lock, nullptr));
}

}  // namespace

void on_setlk(fuse_req_t request, fuse_ino_t /*node*/, fuse_file_info* file, struct flock* lock,
              int waits) {
  set_lock(request, *file, range_lock_of(*lock, file->lock_owner), waits != 0);
}

void on_flock(fuse_req_t request, fuse_ino_t /*node*/, fuse_file_info* file, int operation) {
  set_lock(request, *file, whole_lock_of(operation, file->lock_owner), (operation & LOCK_NB) == 0);
}

void on_getlk(fuse_req_t request, fuse_ino_t /*node*/, fuse_file_info* file, struct flock* lock) {
  FuseShell& shell = shell_of(request);
  shell.answer(
      {request, "test_lock"},
      shell.files.test_lock(shell.own_handle(*file), range_lock_of(*lock, file->lock_owner)),
      [](fuse_req_t asked, const mount::Outcome<std::optional<metadata::FileLock>>& found) {
        const struct flock values = fuse_lock(*found);
        ::fuse_reply_lock(asked, &values);
      });
}

}  // namespace dogfs::tool
