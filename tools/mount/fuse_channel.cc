#include "tools/mount/fuse_channel.h"

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

#include <unistd.h>

#include "core/env/compute.h"
#include "net/gate.h"

namespace dogfs::tool {
namespace {

// The kernel refuses to read into less than the largest write and its headers.
constexpr size_t kRequestBytesMax = kFuseTransferBytesMax + (8 * limits::kKiB);
constexpr size_t kInvalidationThreadsMax = 32;

}  // namespace

FuseChannel::FuseChannel(net::Loop& loop, net::Process& process, Descriptor device)
    : env_(process.env()),
      device_(loop.io(), device.release()),
      invalidations_(kInvalidationThreadsMax, std::make_shared<net::Gate>(process, loop.io())) {}

Task<Result<void>> FuseChannel::open(FuseShell& shell, Handshake& handshake) {
  shell.keep_bytes = [this](ByteView bytes) { return keep(bytes); };
  fuse_args arguments = FUSE_ARGS_INIT(0, nullptr);
  ::fuse_opt_add_arg(&arguments, "dogfs");
  const fuse_lowlevel_ops operations = FuseShell::operations();
  session_ = ::fuse_session_new(&arguments, &operations, sizeof operations, &shell);
  ::fuse_opt_free_args(&arguments);
  // libfuse takes such a path for a device that is mounted already.
  const std::string mounted = "/dev/fd/" + std::to_string(device_.native_handle());
  if (session_ == nullptr || ::fuse_session_mount(session_, mounted.c_str()) != 0)
    co_return fail(Code::kIo, "libfuse cannot begin a session; see the mount's log");

  if (handshake.size == 0) {
    const size_t size = co_await receive();
    if (size == 0 || size > handshake.bytes.size())
      co_return fail(Code::kIo, "the kernel has not begun the mount; see dmesg");
    std::memcpy(handshake.bytes.data(), memory_.data(), size);
    handshake.size = size;
  }
  // The kernel ignores a second answer to it.
  dispatch(handshake.bytes.data(), handshake.size);
  if (::fuse_session_exited(session_) != 0)
    co_return fail(Code::kUnsupported, "this kernel's FUSE is too old; see the mount's log");
  co_return Result<void>();
}

// One request for each turn of the loop, so that answers from the cluster get their turns.
Task<size_t> FuseChannel::receive() {
  for (;;) {
    co_await suspend(env_.operations(), [this](OperationRef op) {
      device_.async_wait(asio::posix::stream_descriptor::wait_read,
                         [this, op](error_code) { env_.operations().complete(op, {}); });
    });
    if (memory_.size() == 0) memory_ = MutableBuffer(kRequestBytesMax);
    const ssize_t size = ::read(device_.native_handle(), memory_.data(), memory_.size());
    if (size > 0) co_return static_cast<size_t>(size);
    // ENOENT: the request was interrupted meanwhile.
    if (errno != EAGAIN && errno != EINTR && errno != ENOENT) co_return 0;
  }
}

void FuseChannel::dispatch(void* request, size_t size) {
  const fuse_buf buffer{
      .size = size, .flags = FUSE_BUF_FD_RETRY, .mem = request};  // that flag concerns only files
  ::fuse_session_process_buf(session_, &buffer);
}

Task<> FuseChannel::serve() {
  for (size_t size = 0; (size = co_await receive()) > 0;) dispatch(memory_.data(), size);
}

// A write that nearly fills the memory keeps it, and saves a copy.
Buffer FuseChannel::keep(ByteView bytes) {
  if (bytes.size() < kFuseTransferBytesMax / 8 * 7) return Buffer::copy(bytes);
  const auto offset = static_cast<size_t>(bytes.data() - memory_.data());
  return std::exchange(memory_, MutableBuffer()).freeze().slice(offset, bytes.size());
}

// It fails only for a node that the kernel does not have, which needs no invalidation.
Task<> FuseChannel::invalidate(mount::NodeNumber node) {
  co_await offload(env_.operations(), invalidations_, 0, [session = session_, node] {
    return ::fuse_lowlevel_notify_inval_inode(session, node, 0, 0);
  });
}

}  // namespace dogfs::tool
