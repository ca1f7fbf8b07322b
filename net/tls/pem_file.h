#pragma once
// PemFile: a file of certificates or keys in any text encoding, decoded for OpenSSL. OpenSSL's
// loaders take a path, so a file that needs decoding is given to them as a copy in memory.

#include <string>

#include "core/base/error.h"

namespace dogfs::net {

class PemFile {
 public:
  // kInvalid: the encoding is damaged; kIo. OpenSSL itself reports a file that cannot be opened.
  static Result<PemFile> open(const std::string& path);
  PemFile(PemFile&& other) noexcept;
  PemFile& operator=(PemFile&&) = delete;
  ~PemFile();

  // The path to pass to OpenSSL, valid as long as this object lives.
  const char* path() const { return path_.c_str(); }

 private:
  PemFile(std::string path, int copy);

  std::string path_;
  int copy_;  // descriptor of the decoded in-memory copy, or -1
};

}  // namespace dogfs::net
