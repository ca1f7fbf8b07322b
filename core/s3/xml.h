#pragma once
// XmlWriter: an answer of S3. Text is escaped, whatever it is; elements are closed by their scope.
// A plain value.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::s3 {

class XmlWriter {
 public:
  // The root element, in the namespace of S3's schema or in none.
  explicit XmlWriter(std::string_view root, bool of_s3 = true);
  // For another service.
  static XmlWriter in_namespace(std::string_view root, std::string_view name);

  // An element around all that is written while this lives.
  class Scope {
   public:
    explicit Scope(XmlWriter& writer) : writer_(writer) {}
    ~Scope() { writer_.close(); }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    XmlWriter& writer_;
  };
  [[nodiscard]] Scope in(std::string_view name);
  XmlWriter& text(std::string_view name, std::string_view value);
  XmlWriter& number(std::string_view name, uint64_t value);
  XmlWriter& flag(std::string_view name, bool value) {
    return text(name, value ? "true" : "false");
  }
  // With attributes, which must be right as they are: an ACL's grantee has some.
  [[nodiscard]] Scope in(std::string_view name, std::string_view attributes);

  // Text of the element that is open.
  XmlWriter&& content(std::string_view value) &&;

  // Ends the root; the writer is used up.
  std::string end() &&;

 private:
  void end_tag(std::string_view name);
  void close();
  std::string out_;
  std::vector<std::string> open_;
};

// Bytes that are no UTF-8 become U+FFFD.
std::string xml_escaped(std::string_view text);
// The text with U+FFFD in place of all that XML 1.0 cannot carry, control characters included.
std::string xml_text(std::string_view text);
// The name of an element that was read, without the prefix of its namespace.
std::string_view without_prefix(std::string_view name);

}  // namespace dogfs::s3
