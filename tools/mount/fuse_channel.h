#pragma once
// FuseChannel: a worker's connection to the kernel. It reads requests on the event loop and gives
// them to libfuse, and invalidates the kernel's caches from other threads, since that waits for
// reads which the loop has to answer. It lives as long as the worker's process.

#include <cstdint>
#include <memory>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "net/blocking_pool.h"
#include "net/loop.h"
#include "net/process.h"
#include "nodes/mount/requests.h"
#include "tools/mount/descriptor.h"
#include "tools/mount/fuse_device.h"
#include "tools/mount/fuse_shell.h"

namespace dogfs::tool {

class FuseChannel final : public mount::KernelCaches {
 public:
  FuseChannel(net::Loop& loop, net::Process& process, Descriptor device);

  // Begins a session of libfuse with the kernel's first request, which it reads unless an earlier
  // worker has.
  Task<Result<void>> open(FuseShell& shell, Handshake& handshake);
  // Ends when the file system is unmounted, or by cancellation.
  Task<> serve();

  Task<> invalidate(mount::NodeNumber node) override;

 private:
  // The size of the request in `memory_`; 0: the file system is unmounted.
  Task<size_t> receive();
  void dispatch(void* request, size_t size);
  Buffer keep(ByteView bytes);

  Env& env_;
  asio::posix::stream_descriptor device_;
  net::BlockingPool invalidations_;
  fuse_session* session_ = nullptr;
  MutableBuffer memory_;
};

}  // namespace dogfs::tool
