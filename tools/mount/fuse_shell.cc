#include "tools/mount/fuse_shell.h"

#include <cerrno>

namespace dogfs::tool {
namespace {

constexpr int kGenerationShift = 48;
constexpr uint64_t kDirectBit = uint64_t{1} << (kGenerationShift - 1);

}  // namespace

void FuseShell::answer(Request request, Task<mount::Outcome<>> work) {
  answer(request, std::move(work),
         [](fuse_req_t asked, const mount::Outcome<>&) { ::fuse_reply_err(asked, 0); });
}

uint64_t FuseShell::kernel_handle(mount::Opened opened) const {
  return uint64_t{generation} << kGenerationShift | (opened.direct ? kDirectBit : 0) |
         opened.handle;
}

mount::HandleNumber FuseShell::own_handle(const fuse_file_info& file) const {
  return file.fh >> kGenerationShift == generation ? file.fh & (kDirectBit - 1) : 0;
}

bool FuseShell::is_direct(const fuse_file_info& file) { return (file.fh & kDirectBit) != 0; }

// A program's working directory outlives the worker that has looked it up.
Task<bool> FuseShell::prepare(Request request) {
  if (!attached.is_set() && !co_await attached.wait_for(options.timeout)) co_return false;
  for (const mount::NodeNumber node : {request.directory, request.other_directory})
    if (node != 0) co_await files.recall_directory(node);
  co_return !is_stopping;
}

// The kernel passes on only valid handles, so an unknown handle is that of an earlier worker.
void FuseShell::finish(const Request& request, Instant begun, int error) {
  if (error == EBADF) error = EIO;
  if (error != 0) ::fuse_reply_err(request.request, error);
  counts[request.name].add(env.now() - begun, error == EIO);
}

}  // namespace dogfs::tool
