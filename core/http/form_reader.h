#pragma once
// FormReader: takes apart the body of a form that a browser sends (multipart/form-data, RFC 7578).
// Fed with what comes, asked for what is in it, part by part: files pass through, and are never
// whole in memory. Owned by the request; pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dogfs::http {

struct FormPart {
  std::string name;
  std::optional<std::string> filename;  // a file, not a field
};

class FormReader {
 public:
  // The boundary that the header Content-Type names; nothing: it is of no such form.
  static std::optional<std::string> boundary(std::string_view content_type);

  explicit FormReader(std::string_view boundary) : delimiter_("\r\n--" + std::string(boundary)) {}

  void add(std::string_view bytes) { waiting_ += bytes; }

  enum class Event : uint8_t {
    kWaits,    // for more bytes
    kPart,     // one begins: part()
    kBytes,    // of its content: take()
    kPartEnd,  // it was all
    kEnd,      // of the form; what follows is ignored
    kBroken,   // it is no such form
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
  std::string waiting_ = "\r\n";  // the first delimiter may lack the end of a line before it
  State state_ = State::kBefore;
  FormPart part_;
  std::string bytes_;
};

}  // namespace dogfs::http
