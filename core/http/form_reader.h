#pragma once
// FormReader: an incremental parser for a browser's form upload (multipart/form-data, RFC 7578).
// The caller adds bytes as they arrive and pulls events, so a file is never whole in memory. Owned
// by the request; pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dogfs::http {

struct FormPart {
  std::string name;
  std::optional<std::string> filename;  // present if the part is a file, absent for a field
};

class FormReader {
 public:
  // Returns the boundary in a Content-Type header, or nothing if the type is not a multipart form.
  static std::optional<std::string> boundary(std::string_view content_type);

  explicit FormReader(std::string_view boundary) : delimiter_("\r\n--" + std::string(boundary)) {}

  void add(std::string_view bytes) { waiting_ += bytes; }

  enum class Event : uint8_t {
    kWaits,    // more input is needed
    kPart,     // a part begins: call part()
    kBytes,    // content of the part is available: call take()
    kPartEnd,  // the part has ended
    kEnd,      // the form has ended; further input is ignored
    kBroken,   // the input is not a valid multipart form
  };
  Event next();
  const FormPart& part() const { return part_; }
  std::string take() { return std::move(bytes_); }

 private:
  enum class State : uint8_t { kBefore, kDelimiter, kHeaders, kContent, kEnded, kBroken };
  Event skip_preamble();
  Event read_delimiter();
  Event read_headers();
  Event read_content();
  Event breaks();

  const std::string delimiter_;
  std::string waiting_ = "\r\n";  // unparsed input; the CRLF lets a delimiter come first
  State state_ = State::kBefore;
  FormPart part_;
  std::string bytes_;
};

}  // namespace dogfs::http
