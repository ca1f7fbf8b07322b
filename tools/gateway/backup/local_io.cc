#include "tools/gateway/backup/local_io.h"

#include <cerrno>

#include <fcntl.h>
#include <unistd.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {

Result<void> checked_call(int result, std::string_view name) {
  if (result >= 0) return {};
  return fail_errno(errno, name);
}

Result<LocalHandle> LocalHandle::open(int directory, const std::string& name, int flags) {
  const int number = ::openat(directory, name.c_str(), flags | O_CLOEXEC, 0600);
  TRY_VOID(checked_call(number, name));
  return LocalHandle(number, name);
}

LocalHandle::~LocalHandle() {
  if (number_ >= 0) ::close(number_);
}

Result<Buffer> LocalHandle::read(uint64_t offset, size_t length) const {
  MutableBuffer bytes(length);
  size_t done = 0;
  while (done < length) {
    const ssize_t got =
        ::pread(number_, bytes.data() + done, length - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno != EINTR) return fail_errno(errno, name_);
    if (got == 0) break;
    if (got > 0) done += static_cast<size_t>(got);
  }
  bytes.truncate(done);
  return std::move(bytes).freeze();
}

Result<void> LocalHandle::write(uint64_t offset, std::string_view bytes) const {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t put = ::pwrite(number_, bytes.data() + done, bytes.size() - done,
                                 static_cast<off_t>(offset + done));
    if (put < 0 && errno != EINTR) return fail_errno(errno, name_);
    if (put > 0) done += static_cast<size_t>(put);
  }
  return {};
}

Result<void> LocalHandle::sync() const { return checked_call(::fsync(number_), name_); }

}  // namespace dogfs::tool
