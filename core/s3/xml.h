#pragma once
// XmlWriter: builds the XML of an S3 response. All text is escaped; elements are closed by their
// scope. A plain value.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dogfs::s3 {

class XmlWriter {
 public:
  // Opens the root element, with S3's XML namespace if `of_s3` is set.
  explicit XmlWriter(std::string_view root, bool of_s3 = true);
  // Begins a document in the XML namespace of a service other than S3.
  static XmlWriter in_namespace(std::string_view root, std::string_view name);

  // Keeps an element open, and closes it when destroyed.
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
  // Opens an element with attributes, such as an ACL's grantee. `attributes` are not escaped.
  [[nodiscard]] Scope in(std::string_view name, std::string_view attributes);

  // Writes text into the element that is open.
  XmlWriter&& content(std::string_view value) &&;

  // Closes the root element and returns the document, consuming the writer.
  std::string end() &&;

 private:
  void end_tag(std::string_view name);
  void close();
  std::string out_;
  std::vector<std::string> open_;
};

// Escapes text for XML. Invalid UTF-8 becomes U+FFFD.
std::string xml_escaped(std::string_view text);
// The text with U+FFFD in place of all that XML 1.0 cannot carry, control characters included.
std::string xml_text(std::string_view text);
// The name of an element that was read, without the prefix of its namespace.
std::string_view without_prefix(std::string_view name);

}  // namespace dogfs::s3
