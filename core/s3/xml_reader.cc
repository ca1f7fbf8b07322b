#include "core/s3/xml_reader.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/http/headers.h"
#include "core/http/percent.h"
#include "core/s3/requests.h"
#include "core/s3/xml.h"

namespace dogfs::s3::xml {

namespace {

// XML has no NUL character, and pugixml would end a text there: "a&#0;b" would name the key "a".
bool has_null_character(std::string_view xml) {
  for (size_t at = xml.find("&#"); at != std::string_view::npos; at = xml.find("&#", at + 1)) {
    const bool hex = xml.substr(at + 2).starts_with('x');
    uint32_t code = 0;  // stays 0 if the number overflows
    const auto read =
        std::from_chars(xml.data() + at + 2 + hex, xml.data() + xml.size(), code, hex ? 16 : 10);
    if (read.ec != std::errc::invalid_argument && code == 0) return true;
  }
  return xml.contains('\0');
}

}  // namespace

std::unexpected<Error> malformed(std::string_view why) {
  return refuse(
      ErrorCode::kMalformedXml,
      "The XML you provided was not well-formed or did not validate against our published "
      "schema: {}",
      why);
}

std::string_view local_name(const pugi::xml_node& node) { return without_prefix(node.name()); }

// Returns an empty node if there is no child of that name.
pugi::xml_node child(const pugi::xml_node& node, std::string_view name) {
  for (const pugi::xml_node& one : node.children())
    if (local_name(one) == name) return one;
  return {};
}

std::string text_of(const pugi::xml_node& node, std::string_view name) {
  std::string text;  // comments and CDATA sections split the text into several nodes
  for (const pugi::xml_node& piece : child(node, name).children()) text += piece.value();
  return text;
}

namespace {

// Removes the spaces beside elements.
void drop_layout(const pugi::xml_document& document) {
  std::vector<pugi::xml_node> parents{document.document_element()};
  while (!parents.empty()) {
    pugi::xml_node parent = parents.back();
    parents.pop_back();
    const size_t before = parents.size();
    std::vector<pugi::xml_node> spaces;
    for (const pugi::xml_node& one : parent.children()) {
      if (one.type() == pugi::node_element) parents.push_back(one);
      if (one.type() == pugi::node_pcdata &&
          std::string_view(one.value()).find_first_not_of(" \t\r\n") == std::string_view::npos)
        spaces.push_back(one);
    }
    if (parents.size() == before) continue;
    for (const pugi::xml_node& one : spaces) parent.remove_child(one);
  }
}

}  // namespace

// pugixml ignores DTDs, so entity expansion attacks are impossible.
Result<pugi::xml_node> parse(pugi::xml_document& document, std::string_view xml,
                             std::string_view root) {
  if (has_null_character(xml)) return malformed("it has a null character, or is not in UTF-8");
  const auto is_mark = [](char c) { return c == '<' || c == '='; };
  if (std::cmp_greater(std::ranges::count_if(xml, is_mark), kXmlMarksMax))
    return malformed("it has too many elements");
  // Spaces between two CDATA sections or comments are text, too.
  const bool in_pieces = xml.contains("<!");
  const auto parsed = document.load_buffer(
      xml.data(), xml.size(),
      pugi::parse_default | (in_pieces ? pugi::parse_ws_pcdata : pugi::parse_ws_pcdata_single));
  if (!parsed) return malformed(parsed.description());
  if (in_pieces) drop_layout(document);
  const pugi::xml_node node = document.document_element();
  if (local_name(node) != root) return malformed(fmt::format("{} was expected", root));
  return node;
}

Result<> check_supported(const pugi::xml_node& node,
                         std::initializer_list<std::string_view> known) {
  constexpr size_t kShownBytesMax = 100;
  for (const pugi::xml_node& one : node.children())
    if (one.first_child() && std::ranges::count(known, local_name(one)) == 0)
      return refuse(ErrorCode::kNotImplemented,
                    "The element {} in {} is not supported. Send the request without it.",
                    http::percent_encode(local_name(one).substr(0, kShownBytesMax)),
                    local_name(node));
  return {};
}

Result<std::optional<int64_t>> number_of(const pugi::xml_node& node, std::string_view name) {
  if (!child(node, name)) return std::nullopt;
  const auto number = http::parse_integer(text_of(node, name));
  if (!number) return malformed(fmt::format("{} is not a number", name));
  return number;
}

}  // namespace dogfs::s3::xml
