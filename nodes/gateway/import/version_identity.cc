#include "nodes/gateway/import/version_identity.h"

#include <string_view>

#include <fmt/format.h>

#include "core/base/digest.h"
#include "core/http/date.h"
#include "core/namespace/api/objects/labels.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kCopyIdMark = "-copy-";
constexpr size_t kMd5HexDigits = 32;

// The ETag of a multipart upload has a dash, too, but after a digest.
bool is_made_up_etag(std::string_view etag) {
  return etag.contains('-') && etag.find('-') != kMd5HexDigits;
}

}  // namespace

bool may_grow(const s3::ListedObject& object) {
  return object.size > 0 && metadata::etag_at_length(object.tag, object.size) == object.tag;
}

bool is_replaceable(const s3::ListedObject& there) {
  return there.version.empty() || there.version == metadata::kNullVersion;
}

bool has_listed_time(const s3::ListedObject& there, const metadata::ObjectVersion& here) {
  const int64_t seconds = here.modified.seconds();
  return http::parse_iso_date(there.modified).value_or(seconds) == seconds;
}

ByteRelation relation_by_etags(const s3::ListedObject& there, const metadata::ObjectVersion& here) {
  using enum ByteRelation;
  if (there.marker || here.delete_marker)
    return there.marker == here.delete_marker ? kSame : kOther;
  if (there.tag == here.etag)
    return is_made_up_etag(there.tag) && there.size != here.length ? kOther : kSame;
  if (here.length < there.size && metadata::etag_at_length(there.tag, here.length) == here.etag)
    return kShorterHere;
  if (here.length > there.size && metadata::etag_at_length(here.etag, there.size) == there.tag)
    return kLongerHere;
  return kOther;
}

// Two clusters would have to write the key with the same inode and length in the same second.
bool is_certain_relation(const s3::ListedObject& there, const metadata::ObjectVersion& here) {
  const ByteRelation relation = relation_by_etags(there, here);
  if (relation != ByteRelation::kSame) return relation == ByteRelation::kOther;
  return there.marker || !is_made_up_etag(there.tag) || has_listed_time(there, here);
}

std::string id_for_copy(const s3::ListedObject& there, uint32_t attempt) {
  const std::string identity =
      may_grow(there) ? metadata::etag_at_length(there.tag, 0) : there.tag + there.modified;
  return fmt::format("{}{}{:016x}", there.version, kCopyIdMark,
                     Digest().add(std::string_view(identity)).value() + attempt);
}

bool is_id_for_copy(const std::string& id, const std::string& listed_id) {
  if (listed_id.empty()) return id.contains(kCopyIdMark);
  return id.starts_with(listed_id + std::string(kCopyIdMark));
}

}  // namespace dogfs::nodes
