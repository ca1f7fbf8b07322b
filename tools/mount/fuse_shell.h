#pragma once
// FuseShell: hands each request of libfuse to the FileSystem as a task, and sends the answer. It
// decides nothing about files. Owned by the worker, which calls libfuse on the thread of the tasks.

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "core/base/buffer.h"
#include "core/base/metrics.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/mount/file_system.h"
#include "tools/mount/fuse_library.h"

namespace dogfs::tool {

// Of the bytes of one read or write.
inline constexpr size_t kFuseTransferBytesMax = limits::kMiB;

struct FuseShell {
  // The table of libfuse's callbacks, whose user data is the shell.
  static fuse_lowlevel_ops operations();

  struct Request {
    fuse_req_t request;
    std::string_view name;            // for the metrics
    mount::NodeNumber directory = 0;  // nodes that may be directories of an earlier worker
    mount::NodeNumber other_directory = 0;
  };
  // Spawns the work. `reply` gets its value; an errno is sent here.
  template <class T, class Reply>
  void answer(Request request, Task<mount::Outcome<T>> work, Reply reply) {
    requests->spawn(perform(request, std::move(work), std::move(reply)));
  }
  void answer(Request request, Task<mount::Outcome<>> work);

  // The kernel's number of a handle says which worker has opened it. A handle of an earlier worker
  // becomes 0, which no file has.
  uint64_t kernel_handle(mount::Opened opened) const;
  mount::HandleNumber own_handle(const fuse_file_info& file) const;
  static bool is_direct(const fuse_file_info& file);

  Env& env;
  mount::FileSystem& files;
  const mount::MountOptions& options;
  const uint16_t generation;  // how many workers came before
  Event attached{env};
  bool kernel_checks_modes = true;
  bool is_stopping = false;  // further requests fail
  Nursery* requests = nullptr;
  // The bytes of the write that is being dispatched, which outlive it.
  std::function<Buffer(ByteView)> keep_bytes = nullptr;
  std::map<std::string_view, RequestCounts> counts = {};

 private:
  Task<bool> prepare(Request request);
  void finish(const Request& request, Instant begun, int error);

  template <class T, class Reply>
  Task<> perform(Request request, Task<mount::Outcome<T>> work, Reply reply) {
    const Instant begun = env.now();
    if ((generation > 0 || is_stopping || !attached.is_set()) && !co_await prepare(request))
      co_return finish(request, begun, EIO);
    auto outcome = co_await std::move(work);
    if (outcome) reply(request.request, outcome);
    finish(request, begun, outcome ? 0 : outcome.error());
  }
};

inline FuseShell& shell_of(fuse_req_t request) {
  return *static_cast<FuseShell*>(::fuse_req_userdata(request));
}

}  // namespace dogfs::tool
