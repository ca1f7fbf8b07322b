#include "core/s3/xml_reader.h"

#include "core/http/headers.h"
#include "core/s3/xml.h"

namespace dogfs::s3::xml {

std::unexpected<Error> malformed(std::string_view why) {
  return refuse(
      ErrorCode::kMalformedXml,
      "The XML you provided was not well-formed or did not validate against our published "
      "schema: {}",
      why);
}

std::string_view local_name(const pugi::xml_node& node) { return without_prefix(node.name()); }

// What has no element of that name gives an empty node.
pugi::xml_node child(const pugi::xml_node& node, std::string_view name) {
  for (const pugi::xml_node& one : node.children())
    if (local_name(one) == name) return one;
  return {};
}

std::string text_of(const pugi::xml_node& node, std::string_view name) {
  return child(node, name).text().as_string();
}

// pugixml reads no document type, so that no entity can grow.
Result<pugi::xml_node> parse(pugi::xml_document& document, std::string_view xml,
                             std::string_view root) {
  const auto parsed = document.load_buffer(xml.data(), xml.size(),
                                           pugi::parse_default | pugi::parse_ws_pcdata_single);
  if (!parsed) return malformed(parsed.description());
  const pugi::xml_node node = document.document_element();
  if (local_name(node) != root) return malformed(fmt::format("{} was expected", root));
  return node;
}

Result<std::optional<int64_t>> number_of(const pugi::xml_node& node, std::string_view name) {
  if (!child(node, name)) return std::nullopt;
  const auto number = http::parse_integer(text_of(node, name));
  if (!number) return malformed(fmt::format("{} is not a number", name));
  return number;
}

}  // namespace dogfs::s3::xml
