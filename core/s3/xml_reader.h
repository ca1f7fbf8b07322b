#pragma once
// Functions shared by the readers of XML documents. Elements are found by their local names,
// whatever prefix a client gives the namespace of S3. Only sources of this folder include it, so
// that pugixml stays out of all others. Pure functions.

#include <initializer_list>
#include <optional>

#include <pugixml.hpp>

#include "core/s3/error.h"

namespace dogfs::s3::xml {

std::unexpected<Error> malformed(std::string_view why);
// Parses the document and returns its root element, which must be named `root`.
Result<pugi::xml_node> parse(pugi::xml_document& document, std::string_view xml,
                             std::string_view root);
std::string_view local_name(const pugi::xml_node& node);
pugi::xml_node child(const pugi::xml_node& node, std::string_view name);
std::string text_of(const pugi::xml_node& node, std::string_view name);
// kNotImplemented when the node has an element with content that is not among the known: a newer
// S3 may have put a condition or a protection there.
Result<> check_supported(const pugi::xml_node& node, std::initializer_list<std::string_view> known);
// Returns nothing if there is no such child.
Result<std::optional<int64_t>> number_of(const pugi::xml_node& node, std::string_view name);

}  // namespace dogfs::s3::xml
