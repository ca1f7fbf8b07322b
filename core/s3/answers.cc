#include "core/s3/answers.h"

#include <algorithm>

#include <pugixml.hpp>

#include "core/http/percent.h"

namespace dogfs::s3 {
namespace {

std::string text_at(const pugi::xml_node& node, const char* name) {
  return node.child(name).text().as_string();
}

}  // namespace

Result<ListedPage> read_listing(std::string_view xml) {
  pugi::xml_document document;
  const auto parsed = document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node root = document.child("ListBucketResult");
  if (!parsed || !root)
    return refuse(ErrorCode::kMalformedXml, "The server's listing is not one of S3: {}",
                  parsed.description());
  const bool encoded = text_at(root, "EncodingType") == "url";
  ListedPage page;
  for (const pugi::xml_node& node : root.children("Contents")) {
    const std::string key = text_at(node, "Key");
    ListedObject object{.key = encoded ? http::percent_decode(key, true).value_or("") : key,
                        .tag = text_at(node, "ETag"),
                        .size = node.child("Size").text().as_ullong()};
    std::erase(object.tag, '"');
    if (object.key.empty())
      return refuse(ErrorCode::kMalformedXml, "The server's listing has an object without a key");
    page.objects.push_back(std::move(object));
  }
  if (text_at(root, "IsTruncated") == "true") page.next = text_at(root, "NextContinuationToken");
  return page;
}

std::string read_error(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return {};
  const pugi::xml_node error = document.child("Error");
  if (!error) return {};
  return fmt::format("{}: {}", text_at(error, "Code"), text_at(error, "Message"));
}

}  // namespace dogfs::s3
