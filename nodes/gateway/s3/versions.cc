// Versions: whether a bucket has them, and the listing of them all.

#include <algorithm>

#include "core/http/date.h"
#include "core/s3/requests.h"
#include "nodes/gateway/objects/key_walk.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/objects/version_walk.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

constexpr uint64_t kVersionsMax = 1000;

struct VersionPage {
  std::string key_marker;  // versions of it behind version_marker are wanted, too
  std::string version_marker;
  uint64_t most = kVersionsMax;
  bool encoded = false;
  uint64_t told = 0;
  uint64_t key_bytes = 0;
  bool more = false;
  std::string last_key;
  std::string last_version;
  std::vector<std::string> prefixes;
  // Counts one more entry, if there is room.
  bool takes(const std::string& key) {
    if (told == most || key_bytes >= kListedKeyBytesMax) return false;
    ++told;
    key_bytes += s3::xml_escaped(text(key)).size();
    return true;
  }
  std::string text(const std::string& key) const {
    return encoded ? http::percent_encode(key, true) : key;
  }
};

void write_version(s3::XmlWriter& xml, const S3Call& call, const VersionPage& page,
                   const std::string& key, const metadata::Attributes& version, bool latest) {
  const bool marker = is_marker(version);
  const auto element = xml.in(marker ? "DeleteMarker" : "Version");
  xml.text("Key", page.text(key)).text("VersionId", version_id(version));
  xml.flag("IsLatest", latest).text("LastModified", http::iso_date(modified_of(version)));
  if (!marker)
    xml.text("ETag", '"' + tag_of(version) + '"')
        .number("Size", version.length)
        .text("StorageClass", "STANDARD");
  call.write_owner(xml);
}

// False when the page is full.
bool write_key(s3::XmlWriter& xml, const S3Call& call, VersionPage& page,
               const VersionWalk::Item& item) {
  bool seen = item.key == page.key_marker;  // up to the marker
  for (const metadata::Attributes& version : item.versions) {
    const std::string id = version_id(version);
    if (seen) {
      seen = id != page.version_marker;
      continue;
    }
    if (!page.takes(item.key)) return false;
    write_version(xml, call, page, item.key, version, &version == &item.versions.front());
    page.last_key = item.key;
    page.last_version = id;
  }
  if (!item.versions.empty()) return true;
  if (!page.takes(item.key)) return false;
  page.prefixes.push_back(item.key);
  page.last_key = item.key;
  page.last_version.clear();
  return true;
}

}  // namespace

Task<Done> get_versioning(S3Call& call) {
  CO_TRY(versioning, co_await versioning_of(call));
  s3::XmlWriter xml("VersioningConfiguration");
  if (versioning != Versioning::kNever)
    xml.text("Status", versioning == Versioning::kEnabled ? "Enabled" : "Suspended");
  co_return co_await call.answer(std::move(xml));
}

Task<Done> put_versioning(S3Call& call) {
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(status, s3::read_versioning(body));
  CO_TRY_VOID(co_await change_versioning(call, status == "Enabled"));
  co_return co_await call.answer(200);
}

Task<Done> list_versions(S3Call& call) {
  CO_TRY_VOID(co_await versioning_of(call));
  VersionPage page{.key_marker = call.parameter("key-marker"),
                   .version_marker = call.parameter("version-id-marker"),
                   .encoded = call.parameter("encoding-type") == "url"};
  CO_TRY(most, call.number("max-keys", kVersionsMax, INT32_MAX));
  page.most = std::min(most, kVersionsMax);
  const std::string delimiter = call.parameter("delimiter");
  const std::string prefix = call.parameter("prefix");
  VersionWalk walk(call, {.prefix = prefix,
                          .after = page.key_marker,
                          .delimiter = delimiter,
                          .from = !page.version_marker.empty()});
  s3::XmlWriter xml("ListVersionsResult");
  xml.text("Name", call.bucket).text("Prefix", page.text(prefix)).number("MaxKeys", page.most);
  if (!delimiter.empty()) xml.text("Delimiter", page.text(delimiter));
  if (page.encoded) xml.text("EncodingType", "url");
  xml.text("KeyMarker", page.text(page.key_marker)).text("VersionIdMarker", page.version_marker);
  while (page.most > 0 && !page.more) {
    CO_TRY(item, co_await walk.next());
    if (!item) break;
    page.more = !write_key(xml, call, page, *item);
  }
  for (const std::string& common : page.prefixes) {
    const auto element = xml.in("CommonPrefixes");
    xml.text("Prefix", page.text(common));
  }
  xml.flag("IsTruncated", page.more);
  if (page.more) {
    xml.text("NextKeyMarker", page.text(page.last_key));
    if (!page.last_version.empty()) xml.text("NextVersionIdMarker", page.last_version);
  }
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
