#pragma once
// OpenFile: an open file descriptor, with calls that block. Shared by the File of a frame and the
// jobs in flight on it, so it is closed when the last of them is over. Its calls may run on several
// threads at a time.

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/buffer.h"
#include "core/base/error.h"

namespace dogfs::net {

// The error of a failed system call (errno) on a path, as core/env/disk.h promises its codes.
std::unexpected<Error> system_failure(int error, std::string_view act, std::string_view path);
// Like system_failure(), for a failed sync, which must never be retried.
std::unexpected<Error> sync_failure(int error, std::string_view act, std::string_view path);

class OpenFile {
 public:
  // Direct I/O needs offset, length and memory aligned to the device's block size, which is at most
  // this value.
  static constexpr uint64_t kDeviceBlockBytes = 4096;
  // Where reads get the bytes.
  enum class Source : uint8_t {
    kMemory,     // the page cache, which reads missing pages from the device
    kDevice,     // direct I/O: the descriptor was opened with O_DIRECT
    kPagesAnew,  // the device, by dropping the cached pages before and after the read
  };
  struct Access {
    Source source = Source::kMemory;
    // False on a network file system, where even a read of cached pages may wait for a server.
    bool is_local = true;
  };
  // Takes over the descriptor.
  OpenFile(int descriptor, std::string path) : descriptor_(descriptor), path_(std::move(path)) {}
  OpenFile(int descriptor, std::string path, Access access)
      : descriptor_(descriptor), path_(std::move(path)), access_(access) {}
  ~OpenFile();
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  int descriptor() const { return descriptor_; }
  const std::string& path() const { return path_; }
  bool is_local() const { return access_.is_local; }
  // Whether closing the file may block: the file is unlinked or has preallocated space, which the
  // file system then frees.
  bool is_work_to_close() const;

  // Reads a range, blocking if needed, with the contract of File::read() in core/env/disk.h.
  Result<Buffer> read(uint64_t offset, size_t length) const;
  // Like read(), but never waits for the disk. Returns nothing if the range is not entirely in the
  // page cache, or if the read fails.
  std::optional<Buffer> read_cached(uint64_t offset, size_t length) const;
  // Whether the page cache has all pages of the range, and has finished reading them.
  bool is_cached(uint64_t offset, size_t length) const;
  // Writes the bytes, and starts writeback of the dirty pages from time to time, so that a sync at
  // the end of a long file has little left to wait for.
  Result<void> write(uint64_t offset, Buffer bytes) const;
  Result<void> sync() const;
  Result<void> truncate(uint64_t size) const;
  Result<void> extend(uint64_t from, uint64_t to) const;
  Result<uint64_t> size() const;

 private:
  Result<Buffer> read_memory(uint64_t offset, size_t length) const;
  Result<Buffer> read_directly(uint64_t offset, size_t length) const;
  Result<Buffer> read_anew(uint64_t offset, size_t length) const;
  bool ends_by(uint64_t offset) const;
  bool shows_its_pages() const;

  const int descriptor_;
  const std::string path_;
  const Access access_;
  mutable std::atomic<uint64_t> written_bytes_ = 0;
  mutable std::atomic<bool> shows_its_pages_ = false;
};

}  // namespace dogfs::net
