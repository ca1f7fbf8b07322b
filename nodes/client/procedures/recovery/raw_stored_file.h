#pragma once
// RawStoredFile: an open file of a stopped chunk server, on a real or a simulated disk. Reads
// block, since no node runs beside them.

#include <cstdint>
#include <functional>
#include <string>

namespace dogfs::procedures {

struct RawStoredFile {
  std::string name;  // the file name, without its directory
  uint64_t size = 0;
  // Returns fewer bytes at the end of the file, and after an error.
  std::function<std::string(uint64_t offset, size_t length)> read;
};

}  // namespace dogfs::procedures
