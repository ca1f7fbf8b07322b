// Listings of objects, in both versions of the API.

#include <algorithm>

#include "core/http/date.h"
#include "nodes/gateway/objects/key_walk.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

constexpr uint64_t kKeysMax = 1000;

struct ListRequest {
  WalkOptions walk;
  uint64_t keys_max = kKeysMax;
  bool encoded = false;
  std::string text(const std::string& key) const {
    return encoded ? http::percent_encode(key, true) : key;
  }
};

s3::Result<ListRequest> read_request(const S3Call& call, std::string after) {
  ListRequest out{.walk = {.prefix = call.parameter("prefix"),
                           .after = std::move(after),
                           .delimiter = call.parameter("delimiter")}};
  TRY(keys, call.number("max-keys", kKeysMax, INT32_MAX));
  out.keys_max = std::min(keys, kKeysMax);
  const std::string encoding = call.parameter("encoding-type");
  out.encoded = encoding == "url";
  if (!encoding.empty() && !out.encoded)
    return s3::refuse(ErrorCode::kInvalidArgument, "Invalid Encoding Method specified in Request");
  return out;
}

struct Page {
  std::vector<KeyWalk::Item> objects;
  std::vector<std::string> prefixes;
  std::string last;  // key or prefix
  bool more = false;
  size_t size() const { return objects.size() + prefixes.size(); }
};

Task<s3::Result<Page>> read_page(S3Call& call, ListRequest request) {
  CO_TRY_VOID(co_await check_bucket(call));
  Page page;
  if (request.keys_max == 0) co_return page;
  KeyWalk walk(call.client, call.bucket_path(), request.walk);
  for (size_t bytes = 0;;) {
    CO_TRY(item, co_await walk.next());
    page.more = item && (page.size() == request.keys_max || bytes >= kListedKeyBytesMax);
    if (!item || page.more) co_return page;
    page.last = item->key;
    bytes += s3::xml_escaped(request.text(item->key)).size();
    if (item->attributes)
      page.objects.push_back(*std::move(item));
    else
      page.prefixes.push_back(std::move(item->key));
  }
}

void write_object(s3::XmlWriter& xml, const ListRequest& request, const KeyWalk::Item& item) {
  xml.text("Key", request.text(item.key));
  xml.text("LastModified", http::iso_date(modified_of(*item.attributes)));
  xml.text("ETag", '"' + tag_of(*item.attributes) + '"');
  xml.number("Size", item.attributes->length);
  xml.text("StorageClass", "STANDARD");
}

void write_head(s3::XmlWriter& xml, const S3Call& call, const ListRequest& request,
                const Page& page) {
  xml.text("Name", call.bucket);
  xml.text("Prefix", request.text(request.walk.prefix));
  xml.number("MaxKeys", request.keys_max);
  if (!request.walk.delimiter.empty()) xml.text("Delimiter", request.text(request.walk.delimiter));
  if (request.encoded) xml.text("EncodingType", "url");
  xml.flag("IsTruncated", page.more);
}

void write_prefixes(s3::XmlWriter& xml, const ListRequest& request, const Page& page) {
  for (const std::string& prefix : page.prefixes) {
    const auto common = xml.in("CommonPrefixes");
    xml.text("Prefix", request.text(prefix));
  }
}

}  // namespace

Task<Done> list_objects(S3Call& call) {
  const std::string marker = call.parameter("marker");
  CO_TRY(request, read_request(call, marker));
  CO_TRY(page, co_await read_page(call, request));
  s3::XmlWriter xml("ListBucketResult");
  write_head(xml, call, request, page);
  xml.text("Marker", request.text(marker));
  if (page.more && !request.walk.delimiter.empty()) xml.text("NextMarker", request.text(page.last));
  for (const KeyWalk::Item& item : page.objects) {
    const auto contents = xml.in("Contents");
    write_object(xml, request, item);
    call.write_owner(xml);
  }
  write_prefixes(xml, request, page);
  co_return co_await call.answer(std::move(xml));
}

// A token is the last key in base64: it says nothing that its owner does not know.
Task<Done> list_objects_v2(S3Call& call) {
  const std::string token = call.parameter("continuation-token");
  const std::string start = call.parameter("start-after");
  const auto after = s3::from_base64(token);
  if (!after)
    co_return s3::refuse(ErrorCode::kInvalidArgument,
                         "The continuation token provided is incorrect");
  CO_TRY(request, read_request(call, token.empty() ? start : *after));
  CO_TRY(page, co_await read_page(call, request));
  s3::XmlWriter xml("ListBucketResult");
  write_head(xml, call, request, page);
  xml.number("KeyCount", page.size());
  if (call.has("continuation-token")) xml.text("ContinuationToken", token);
  if (!start.empty()) xml.text("StartAfter", request.text(start));
  if (page.more) xml.text("NextContinuationToken", s3::to_base64(page.last));
  for (const KeyWalk::Item& item : page.objects) {
    const auto contents = xml.in("Contents");
    write_object(xml, request, item);
    if (call.parameter("fetch-owner") == "true") call.write_owner(xml);
  }
  write_prefixes(xml, request, page);
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
