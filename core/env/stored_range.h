#pragma once
// StoredRange: bytes that stay in their file until they are sent. It does not keep the file open,
// so a slow reader holds neither a descriptor nor the space of a deleted file. A plain value.

#include <cstdint>
#include <memory>

namespace dogfs {

class File;

struct StoredRange {
  std::weak_ptr<File> file = {};
  uint64_t offset = 0;
  uint32_t length = 0;
  uint32_t crc = 0;  // CRC32C recorded at write time; the stored bytes are not yet verified

  bool empty() const { return length == 0; }
};

}  // namespace dogfs
