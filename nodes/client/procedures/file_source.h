#pragma once
// FileSource: a ByteSource that can seek, and that notices when its file changes. A resumable put
// reads from it.

#include <cstdint>
#include <optional>
#include <string>

#include "nodes/client/api/byte_stream.h"

namespace dogfs::procedures {

class FileSource : public nodes::ByteSource {
 public:
  virtual const std::string& path() const = 0;
  // The file's size at open. Absent for a stream, which supports none of the functions below.
  virtual std::optional<uint64_t> size() const = 0;
  virtual Result<void> seek(uint64_t offset) = 0;
  // Identifies the file and its content when it was opened, such as by inode, size and times.
  virtual const std::string& state() const = 0;
  virtual bool is_unchanged() const = 0;
};

}  // namespace dogfs::procedures
