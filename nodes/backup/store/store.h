#pragma once
// Store: the place of backups, as four calls on objects. A name is "format" or "FOLDER/NAME". An
// object appears whole or not at all, and every later call sees it. One thread; any number of calls
// at a time.
//
// Errors: kNotFound, kDenied, kNoSpace, kIo, kUnavailable. A change that failed may still happen.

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
};

class Store {
 public:
  virtual ~Store() = default;
  // Durably.
  virtual Task<Result<void>> put(std::string name, Buffer bytes) = 0;
  // Fewer bytes only where the object ends.
  virtual Task<Result<Buffer>> get(std::string name, ObjectRange range) = 0;
  // In any order. A missing folder is empty.
  virtual Task<Result<std::vector<StoredObject>>> list(std::string folder) = 0;
  // A missing object is no error.
  virtual Task<Result<void>> remove(std::string name) = 0;
};

}  // namespace dogfs::backup
