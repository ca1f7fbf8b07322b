#pragma once
// TrustFile: a server's credentials in its data directories. Every copy has a checksum and a count
// of saves, and the newest good copy is read. Owned by ServerTrust; one call at a time.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/trust/trust.h"

namespace dogfs::nodes {

class TrustFile {
 public:
  struct Directory {
    Env* env = nullptr;  // whose disk it is on
    std::string path;
  };
  // Those that can be used at the moment.
  using Directories = std::function<std::vector<Directory>()>;

  explicit TrustFile(Directories directories) : directories_(std::move(directories)) {}

  // The bytes of one copy. kCorrupt.
  static Result<trust::ServerCredentials> decode(std::string_view bytes);

  // Nothing if there is no file. kCorrupt: every copy is damaged; kIo.
  Task<Result<std::optional<trust::ServerCredentials>>> read();
  // Durable in at least one copy when it returns. kIo, kNoSpace.
  Task<Result<void>> write(trust::ServerCredentials credentials);

 private:
  struct Copy {
    Directory directory;
    std::string path;
  };
  std::vector<Copy> copies() const;

  Directories directories_;
  uint64_t saves_ = 0;
};

}  // namespace dogfs::nodes
