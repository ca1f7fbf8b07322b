#pragma once
// libfuse's callbacks for flock(2) and the byte ranges of fcntl(2).
// They run on the worker's event loop, and answer through the FuseDispatcher.

#include "tools/mount/fuse_library.h"

namespace dogfs::tool {

void on_setlk(fuse_req_t request, fuse_ino_t node, fuse_file_info* file, struct flock* lock,
              int waits);
void on_getlk(fuse_req_t request, fuse_ino_t node, fuse_file_info* file, struct flock* lock);
void on_flock(fuse_req_t request, fuse_ino_t node, fuse_file_info* file, int operation);

}  // namespace dogfs::tool
