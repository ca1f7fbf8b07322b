// Versions: whether a bucket has them, and the listing of them all.

#include <algorithm>

#include "core/http/date.h"
#include "core/s3/requests.h"
#include "nodes/gateway/key_walk.h"
#include "nodes/gateway/object_labels.h"
#include "nodes/gateway/object_versions.h"
#include "nodes/gateway/s3_handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

constexpr uint64_t kVersionsMax = 1000;

// Two walks side by side: objects, and keys with former versions.
class VersionWalk {
 public:
  VersionWalk(S3Call& call, WalkOptions options)
      : call_(call),
        latest_(call.client, call.bucket_path(), options),
        former_(call.client, fmt::format("{}/{}", call.bucket_path(), s3::kVersions), options) {}

  struct Item {
    std::string key;
    std::vector<metadata::Attributes> versions;  // the latest first; empty: a common prefix
  };
  Task<s3::Result<std::optional<Item>>> next() {
    if (!begun_) CO_TRY_VOID(co_await advance(latest_, next_latest_));
    if (!begun_) CO_TRY_VOID(co_await advance_former());
    begun_ = true;
    if (!next_latest_ && !next_former_) co_return std::nullopt;
    const bool latest = next_latest_ && (!next_former_ || next_latest_->key <= next_former_->key);
    Item out{.key = latest ? next_latest_->key : next_former_->key, .versions = {}};
    const bool both = latest && next_former_ && next_former_->key == out.key;
    if (latest && next_latest_->attributes) out.versions.push_back(*next_latest_->attributes);
    const bool has_former = (both || !latest) && next_former_->attributes;
    if (has_former) {
      CO_TRY(former, co_await former_versions(call_, out.key));
      for (FoundObject& object : former) out.versions.push_back(std::move(object.attributes));
    }
    if (latest) CO_TRY_VOID(co_await advance(latest_, next_latest_));
    if (both || !latest) CO_TRY_VOID(co_await advance_former());
    co_return out;
  }

 private:
  using Next = std::optional<KeyWalk::Item>;
  Task<s3::Result<>> advance(KeyWalk& walk, Next& into) {
    CO_TRY(item, co_await walk.next());
    into = std::move(item);
    co_return s3::Result<>();
  }
  // A bucket without any has no such directory.
  Task<s3::Result<>> advance_former() {
    const auto advanced = co_await advance(former_, next_former_);
    if (!advanced && advanced.error().code != ErrorCode::kNoSuchKey) co_return advanced;
    co_return s3::Result<>();
  }

  S3Call& call_;
  KeyWalk latest_;
  KeyWalk former_;
  Next next_latest_;
  Next next_former_;
  bool begun_ = false;
};

struct VersionPage {
  std::string key_marker;  // versions of it behind version_marker are wanted, too
  std::string version_marker;
  uint64_t most = kVersionsMax;
  bool encoded = false;
  uint64_t told = 0;
  bool more = false;
  std::string last_key;
  std::string last_version;
  std::vector<std::string> prefixes;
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
    if (page.told == page.most) return false;
    write_version(xml, call, page, item.key, version, &version == &item.versions.front());
    ++page.told;
    page.last_key = item.key;
    page.last_version = id;
  }
  if (!item.versions.empty()) return true;
  if (page.told == page.most) return false;
  ++page.told;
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
  CO_TRY_VOID(co_await versioning_of(call));
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(status, s3::read_versioning(body));
  metadata::SetAttributes change;
  change.path = call.bucket_path();
  change.labels = {{LabelKind::kXattr, std::string(kVersioningLabel), status}};
  CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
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
