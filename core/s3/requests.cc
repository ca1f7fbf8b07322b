#include "core/s3/requests.h"

#include <algorithm>

#include <pugixml.hpp>

#include "core/base/error.h"
#include "core/http/date.h"
#include "core/http/percent.h"
#include "core/s3/xml.h"
#include "core/s3/xml_reader.h"

namespace dogfs::s3 {
namespace {

constexpr size_t kKeysMax = 1000;
constexpr uint32_t kPartsMax = 10'000;
constexpr size_t kTagNameMax = 128;  // in characters, like the limit for values
constexpr size_t kTagValueMax = 256;

std::string unquoted(std::string text) {
  std::erase(text, '"');
  return text;
}

size_t count_characters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(
      text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

bool is_tag_text(std::string_view text) {
  return xml_text(text) == text && text.find_first_of("\t\n\r\x7f") == std::string_view::npos;
}

Result<std::vector<Tag>> validated_tags(std::vector<Tag> tags, size_t most) {
  if (tags.size() > most)
    return refuse(ErrorCode::kInvalidTag, "{} tags are too many; at most {} are allowed",
                  tags.size(), most);
  for (const Tag& tag : tags) {
    if (tag.name.empty() || count_characters(tag.name) > kTagNameMax ||
        count_characters(tag.value) > kTagValueMax)
      return refuse(ErrorCode::kInvalidTag,
                    "A tag has a name of 1 to {} characters and a value of at most {}", kTagNameMax,
                    kTagValueMax);
    if (!is_tag_text(tag.name) || !is_tag_text(tag.value))
      return refuse(ErrorCode::kInvalidTag,
                    "The name and the value of a tag must be UTF-8 without control characters");
    if (tag.name.starts_with("aws:"))
      return refuse(ErrorCode::kInvalidTag, "Tag names that begin with aws: are reserved");
    if (std::ranges::count(tags, tag.name, &Tag::name) > 1)
      return refuse(ErrorCode::kInvalidTag, "The tag {} occurs twice", tag.name);
  }
  return tags;
}

Result<std::vector<Tag>> read_tag_set(const pugi::xml_node& set, size_t most) {
  TRY_VOID(xml::check_supported(set, {"Tag"}));
  std::vector<Tag> tags;
  for (const pugi::xml_node& node : set.children())
    if (xml::local_name(node) == "Tag")
      tags.push_back({xml::text_of(node, "Key"), xml::text_of(node, "Value")});
  return validated_tags(std::move(tags), most);
}

}  // namespace

Result<std::vector<CompletedPart>> read_completion(std::string_view xml) {
  pugi::xml_document document;
  const auto root = xml::parse(document, xml, "CompleteMultipartUpload");
  if (!root) return std::unexpected(root.error());
  TRY_VOID(xml::check_supported(*root, {"Part"}));
  std::vector<CompletedPart> parts;
  for (const pugi::xml_node& node : root->children()) {
    if (xml::local_name(node) != "Part") continue;
    CompletedPart part{.number = xml::child(node, "PartNumber").text().as_uint(),
                       .tag = unquoted(xml::text_of(node, "ETag")),
                       .checksum = {}};
    if (part.number == 0 || part.number > kPartsMax || part.tag.empty())
      return xml::malformed("a part has no PartNumber from 1 to 10000, or no ETag");
    // Clients send back Size and LastModified from ListParts.
    TRY_VOID(xml::check_supported(
        node, {"PartNumber", "ETag", "Size", "LastModified", "ChecksumCRC32", "ChecksumCRC32C",
               "ChecksumCRC64NVME", "ChecksumSHA1", "ChecksumSHA256", "ChecksumSHA512",
               "ChecksumMD5", "ChecksumXXHASH64", "ChecksumXXHASH3", "ChecksumXXHASH128"}));
    for (const pugi::xml_node& field : node.children()) {
      constexpr std::string_view kChecksum = "Checksum";
      const std::string_view name = xml::local_name(field);
      if (!name.starts_with(kChecksum) || field.text().empty()) continue;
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
  if (parts.empty()) return xml::malformed("it names no part");
  return parts;
}

Result<DeleteList> read_deletion(std::string_view xml) {
  pugi::xml_document document;
  const auto root = xml::parse(document, xml, "Delete");
  if (!root) return std::unexpected(root.error());
  TRY_VOID(xml::check_supported(*root, {"Quiet", "Object"}));
  DeleteList out;
  out.quiet = xml::child(*root, "Quiet").text().as_bool();
  for (const pugi::xml_node& node : root->children()) {
    if (xml::local_name(node) != "Object") continue;
    TRY_VOID(xml::check_supported(node, {"Key", "VersionId", "ETag", "Size", "LastModifiedTime"}));
    DeletedKey key{
        .key = xml::text_of(node, "Key"), .version = xml::text_of(node, "VersionId"), .tag = {}};
    if (const auto tag = xml::child(node, "ETag")) key.tag = unquoted(tag.text().as_string());
    TRY(size, xml::number_of(node, "Size"));
    key.size = size;
    if (const std::string time = xml::text_of(node, "LastModifiedTime"); !time.empty()) {
      key.modified = time.ends_with('Z') ? http::parse_iso_date(time) : http::parse_http_date(time);
      if (!key.modified) return xml::malformed("LastModifiedTime is not a date");
    }
    out.keys.push_back(std::move(key));
  }
  if (out.keys.empty() || out.keys.size() > kKeysMax)
    return xml::malformed("it names no object, or more than 1000");
  return out;
}

Result<std::vector<Tag>> read_tags(std::string_view xml, size_t most) {
  pugi::xml_document document;
  const auto root = xml::parse(document, xml, "Tagging");
  if (!root) return std::unexpected(root.error());
  const pugi::xml_node set = xml::child(*root, "TagSet");
  if (!set) return xml::malformed("it has no TagSet");
  TRY_VOID(xml::check_supported(*root, {"TagSet"}));
  return read_tag_set(set, most);
}

Result<std::vector<Tag>> read_tag_header(std::string_view text, size_t most) {
  const auto query = http::parse_query(text);
  if (!query) return refuse(ErrorCode::kInvalidArgument, "x-amz-tagging must look like a=1&b=2");
  std::vector<Tag> tags;
  for (const auto& [name, value] : *query) tags.push_back({name, value});
  return validated_tags(std::move(tags), most);
}

Result<BucketConfiguration> read_bucket_configuration(std::string_view xml, size_t tags_max) {
  if (xml.empty()) return BucketConfiguration();
  pugi::xml_document document;
  const auto root = xml::parse(document, xml, "CreateBucketConfiguration");
  if (!root) return std::unexpected(root.error());
  TRY_VOID(xml::check_supported(*root, {"LocationConstraint", "Tags"}));
  TRY(tags, read_tag_set(xml::child(*root, "Tags"), tags_max));
  return BucketConfiguration{xml::text_of(*root, "LocationConstraint"), std::move(tags)};
}

Result<std::string> read_versioning(std::string_view xml) {
  pugi::xml_document document;
  const auto root = xml::parse(document, xml, "VersioningConfiguration");
  if (!root) return std::unexpected(root.error());
  TRY_VOID(xml::check_supported(*root, {"Status", "MfaDelete", "MFADelete"}));
  if (xml::text_of(*root, "MfaDelete") == "Enabled" ||
      xml::text_of(*root, "MFADelete") == "Enabled")
    return refuse(ErrorCode::kNotImplemented,
                  "MFA delete is not supported. Protect versions with object lock instead.");
  std::string status = xml::text_of(*root, "Status");
  if (status != "Enabled" && status != "Suspended")
    return xml::malformed("Status must be Enabled or Suspended");
  return status;
}

}  // namespace dogfs::s3
