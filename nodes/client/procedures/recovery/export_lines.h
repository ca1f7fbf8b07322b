#pragma once
// ExportLines: splits the bytes of an export into lines of UTF-8, as the bytes come. It reads the
// encodings of core/base/saved_text.h, without holding the whole file. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"

namespace dogfs::procedures {

class ExportLines {
 public:
  // Empty bytes mark the end of the file.
  void add(std::string_view bytes);
  // The next line without padding; nothing until more bytes come. kInvalid: the line is in another
  // encoding than the file's beginning; the next call goes on behind that line.
  Result<std::optional<std::string>> next();

  bool at_end() const { return ended_ && at_ == bytes_.size(); }
  // The size of the line that has not ended yet, in the units of its encoding.
  size_t pending() const;

 private:
  size_t find_line_end() const;

  std::string bytes_;
  size_t at_ = 0;
  std::string_view line_feed_;  // in the file's encoding; empty until the first bytes have come
  bool ended_ = false;
};

}  // namespace dogfs::procedures
