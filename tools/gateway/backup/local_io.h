#pragma once
// The blocking calls on local files that the directory store and the local restore share.
// Any thread. An error has the file's `name`, and the text of errno.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/buffer.h"
#include "core/base/error.h"

namespace dogfs::tool {

// Owns a file descriptor.
class LocalHandle {
 public:
  // Opens a file like openat(2). A newly created file is accessible only to its owner.
  static Result<LocalHandle> open(int directory, const std::string& name, int flags);
  ~LocalHandle();
  LocalHandle(LocalHandle&& other) noexcept
      : number_(std::exchange(other.number_, -1)), name_(std::move(other.name_)) {}
  LocalHandle& operator=(LocalHandle&&) = delete;

  int number() const { return number_; }
  // Reads `length` bytes, or fewer at the end of the file.
  Result<Buffer> read(uint64_t offset, size_t length) const;
  Result<void> write(uint64_t offset, std::string_view bytes) const;
  Result<void> sync() const;

 private:
  LocalHandle(int number, std::string name) : number_(number), name_(std::move(name)) {}

  int number_;
  std::string name_;
};

// Turns a failed system call's errno into an error that mentions `name`.
Result<void> checked_call(int result, std::string_view name);

}  // namespace dogfs::tool
