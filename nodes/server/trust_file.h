#pragma once
// TrustFile: a server's credentials in its data directories. Every copy has a checksum and a count
// of saves, and the newest good copy is read. Owned by ServerTrust; one call at a time.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/env/env.h"
#include "core/trust/trust.h"

namespace dogfs::nodes {

class TrustFile {
 public:
  struct Directory {
    Env* env = nullptr;  // the Env whose disk holds the directory
    std::string path;
    bool operator==(const Directory&) const = default;
  };
  // Returns the data directories that can be used at the moment.
  using Directories = std::function<std::vector<Directory>()>;

  explicit TrustFile(Directories directories) : directories_(std::move(directories)) {}

  // Decodes the bytes of one copy. kCorrupt.
  static Result<trust::ServerCredentials> decode(std::string_view bytes);

  // Reads the newest intact copy; nothing if there is no file. kCorrupt: all copies are damaged;
  // kIo.
  Task<Result<std::optional<trust::ServerCredentials>>> read();
  // Saves the credentials, durably in at least one data directory. kIo, kNoSpace.
  Task<Result<void>> write(trust::ServerCredentials credentials);
  bool exists() const { return !newest_.empty(); }
  // Whether some directory lacks the newest copy: its disk is new, was away, or failed a write.
  bool lacks_copies() const;
  // Writes the missing copies. A disk that fails is tried again by the next call.
  Task<> add_missing_copies();

 private:
  struct Copy {
    Directory directory;
    std::string path;
    bool operator==(const Copy&) const = default;
  };
  std::vector<Copy> copies() const;
  Task<Result<void>> write_copy(Copy copy, Buffer bytes);

  Directories directories_;
  uint64_t saves_ = 0;
  Buffer newest_;              // the bytes of the newest copy; empty while there is no file
  std::vector<Copy> current_;  // the copies that hold newest_
};

}  // namespace dogfs::nodes
