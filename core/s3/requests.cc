#include "core/s3/requests.h"

#include <algorithm>

#include <pugixml.hpp>

#include "core/http/percent.h"
#include "core/s3/xml.h"

namespace dogfs::s3 {
namespace {

constexpr size_t kKeysMax = 1000;
constexpr uint32_t kPartsMax = 10'000;
constexpr size_t kTagNameMax = 128;  // characters, as of the value below
constexpr size_t kTagValueMax = 256;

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

std::string unquoted(std::string text) {
  std::erase(text, '"');
  return text;
}

size_t characters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(
      text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

Result<std::vector<Tag>> checked(std::vector<Tag> tags, size_t most) {
  if (tags.size() > most)
    return refuse(ErrorCode::kInvalidTag, "{} tags are too many; at most {} are allowed",
                  tags.size(), most);
  for (const Tag& tag : tags) {
    if (tag.name.empty() || characters(tag.name) > kTagNameMax ||
        characters(tag.value) > kTagValueMax)
      return refuse(ErrorCode::kInvalidTag,
                    "A tag has a name of 1 to {} characters and a value of at most {}", kTagNameMax,
                    kTagValueMax);
    if (std::ranges::count(tags, tag.name, &Tag::name) > 1)
      return refuse(ErrorCode::kInvalidTag, "The tag {} is there twice", tag.name);
  }
  return tags;
}

}  // namespace

Result<std::vector<CompletedPart>> read_completion(std::string_view xml) {
  pugi::xml_document document;
  const auto root = parse(document, xml, "CompleteMultipartUpload");
  if (!root) return std::unexpected(root.error());
  std::vector<CompletedPart> parts;
  for (const pugi::xml_node& node : root->children()) {
    if (local_name(node) != "Part") continue;
    CompletedPart part{.number = child(node, "PartNumber").text().as_uint(),
                       .tag = unquoted(text_of(node, "ETag")),
                       .checksum = {}};
    if (part.number == 0 || part.number > kPartsMax || part.tag.empty())
      return malformed("a part has no PartNumber from 1 to 10000, or no ETag");
    for (const pugi::xml_node& field : node.children()) {
      constexpr std::string_view kChecksum = "Checksum";
      const std::string_view name = local_name(field);
      if (!name.starts_with(kChecksum)) continue;
      if (const auto algorithm = parse_checksum_name(name.substr(kChecksum.size())))
        part.checksum = {*algorithm, field.text().as_string()};
    }
    // A part that was sent twice may be named twice: the last one counts.
    if (!parts.empty() && parts.back().number == part.number) parts.pop_back();
    if (!parts.empty() && parts.back().number > part.number)
      return refuse(ErrorCode::kInvalidPartOrder,
                    "The list of parts was not in ascending order. Parts must be ordered by part "
                    "number.");
    parts.push_back(std::move(part));
  }
  if (parts.empty()) return malformed("it names no part");
  return parts;
}

Result<Deletion> read_deletion(std::string_view xml) {
  pugi::xml_document document;
  const auto root = parse(document, xml, "Delete");
  if (!root) return std::unexpected(root.error());
  Deletion out;
  out.quiet = child(*root, "Quiet").text().as_bool();
  for (const pugi::xml_node& node : root->children()) {
    if (local_name(node) != "Object") continue;
    DeletedKey key{.key = text_of(node, "Key"), .version = text_of(node, "VersionId"), .tag = {}};
    if (const auto tag = child(node, "ETag")) key.tag = unquoted(tag.text().as_string());
    out.keys.push_back(std::move(key));
  }
  if (out.keys.empty() || out.keys.size() > kKeysMax)
    return malformed("it names no object, or more than 1000");
  return out;
}

Result<std::vector<Tag>> read_tags(std::string_view xml, size_t most) {
  pugi::xml_document document;
  const auto root = parse(document, xml, "Tagging");
  if (!root) return std::unexpected(root.error());
  const pugi::xml_node set = child(*root, "TagSet");
  if (!set) return malformed("it has no TagSet");
  std::vector<Tag> tags;
  for (const pugi::xml_node& node : set.children())
    if (local_name(node) == "Tag") tags.push_back({text_of(node, "Key"), text_of(node, "Value")});
  return checked(std::move(tags), most);
}

Result<std::vector<Tag>> read_tag_header(std::string_view text, size_t most) {
  const auto query = http::parse_query(text);
  if (!query) return refuse(ErrorCode::kInvalidArgument, "x-amz-tagging must look like a=1&b=2");
  std::vector<Tag> tags;
  for (const auto& [name, value] : *query) tags.push_back({name, value});
  return checked(std::move(tags), most);
}

Result<std::string> read_location(std::string_view xml) {
  if (xml.empty()) return std::string();
  pugi::xml_document document;
  const auto root = parse(document, xml, "CreateBucketConfiguration");
  if (!root) return std::unexpected(root.error());
  return text_of(*root, "LocationConstraint");
}

Result<std::string> read_versioning(std::string_view xml) {
  pugi::xml_document document;
  const auto root = parse(document, xml, "VersioningConfiguration");
  if (!root) return std::unexpected(root.error());
  std::string status = text_of(*root, "Status");
  if (status != "Enabled" && status != "Suspended") return malformed("Status says neither word");
  return status;
}

}  // namespace dogfs::s3
