#include "nodes/gateway/objects/import_record.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/s3/checksums/digest.h"

namespace dogfs::nodes {
namespace {

std::string record_digest(std::string_view value) {
  if (value.empty()) return {};
  return s3::to_base64(s3::Digest::of(s3::Algorithm::kSha256, value).substr(0, 9));
}

}  // namespace

ImportRecord ImportRecord::of(const metadata::Labels& labels) {
  const std::string text =
      find_label(labels, metadata::LabelKind::kXattr, kImportRecordLabel).value_or("");
  std::string_view rest = text;
  const auto next = [&rest] {
    const std::string_view item = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(item.size() + 1, rest.size()));
    return item;
  };
  ImportRecord record;
  record.origin_ = next();
  for (std::string& digest : record.digests_) digest = next();
  return record;
}

std::string ImportRecord::text() const {
  std::string out = origin_;
  for (const std::string& digest : digests_) out.append(",").append(digest);
  return out.substr(0, out.find_last_not_of(',') + 1);
}

bool ImportRecord::is_from(std::string_view origin) const {
  return origin_ == record_digest(origin);
}

void ImportRecord::set_origin(std::string_view origin) { origin_ = record_digest(origin); }

bool ImportRecord::has_copied(size_t field, std::string_view value) const {
  return digests_.at(field) == record_digest(value);
}

void ImportRecord::set_copied(size_t field, std::string_view value) {
  digests_.at(field) = record_digest(value);
}

ChangedSide ImportRecord::changed_side(size_t field, const ComparedValues& values) const {
  if (values.here == values.there) return ChangedSide::kNeither;
  if (has_copied(field, values.here)) return ChangedSide::kThere;
  return has_copied(field, values.there) ? ChangedSide::kHere : ChangedSide::kBoth;
}

std::string origin_of_version(std::string_view source, const metadata::ObjectVersion& version) {
  return fmt::format("{} {} {} {}", source, version.etag, version.modified.seconds(), version.key);
}

WallTime time_of_imported_marker(std::string_view source, std::string_view key, WallTime time) {
  constexpr int64_t kNanoseconds = 1'000'000'000;
  int64_t fraction = 0;
  for (const unsigned char byte :
       s3::Digest::of(s3::Algorithm::kSha256, fmt::format("{} {} {}", source, time.seconds(), key)))
    fraction = (fraction * 257 + byte) % kNanoseconds;
  return {(time.seconds() * kNanoseconds) + fraction};
}

bool was_imported_from(std::string_view source, const metadata::ObjectVersion& version) {
  if (version.delete_marker)
    return version.modified == time_of_imported_marker(source, version.key, version.modified);
  return ImportRecord::of(version.labels).is_from(origin_of_version(source, version));
}

}  // namespace dogfs::nodes
