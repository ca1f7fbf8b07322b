#pragma once
// Store: the storage that holds backups, as four calls on objects. A name is "[FOLDER/]NAME". An
// object appears whole or not at all, and every later call sees it. One thread; any number of calls
// at a time.
//
// Errors: kDenied, kNoSpace, kIo, kUnavailable; kNotFound only if the store itself says that the
// object is missing. A change that failed may still take effect.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/env/task.h"

namespace dogfs::backup {

inline constexpr uint64_t kObjectBytesMax = 256 * limits::kMiB;

struct StoredObject {
  std::string name;  // with its folder
  uint64_t bytes = 0;
};

struct ObjectRange {
  uint64_t offset = 0;
  uint64_t length = 0;  // 0: the whole object
  uint64_t object_bytes =
      0;  // The object's size in the listing, to detect a proxy's error page; 0 if unknown.
};

class Store {
 public:
  virtual ~Store() = default;
  // The object is durable when the call succeeds.
  virtual Task<Result<void>> put(std::string name, Buffer bytes) = 0;
  // Returns fewer bytes than the range only where the object ends.
  virtual Task<Result<Buffer>> get(std::string name, ObjectRange range) = 0;
  // The order is arbitrary. A missing folder is empty.
  virtual Task<Result<std::vector<StoredObject>>> list(std::string folder) = 0;
  // A missing object is no error.
  virtual Task<Result<void>> remove(std::string name) = 0;
  // Whether the store has a checksum of the object that these downloaded bytes do not match.
  virtual Task<Result<bool>> has_other_checksum(std::string /*name*/, Buffer /*bytes*/) {
    co_return false;
  }
};

}  // namespace dogfs::backup
