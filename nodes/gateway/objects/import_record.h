#pragma once
// ImportRecord: the label in which an import notes where a version or a bucket came from, and a
// digest of each value that it copied. A later run tells by the record which store has changed a
// value, and which versions it may remove. A plain value.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/object_queries.h"

namespace dogfs::nodes {

inline constexpr std::string_view kImportRecordLabel = "s3.import-record";

enum class ChangedSide : uint8_t { kNeither, kThere, kHere, kBoth };

struct ComparedValues {
  std::string here;
  std::string there;
};

class ImportRecord {
 public:
  // Without the label, the record has no origin, and all its values are "".
  static ImportRecord of(const metadata::Labels& labels);
  // "ORIGIN,DIGEST,DIGEST...", where an empty value has an empty digest.
  std::string text() const;

  bool has_origin() const { return !origin_.empty(); }
  bool is_from(std::string_view origin) const;
  void set_origin(std::string_view origin);

  bool has_copied(size_t field, std::string_view value) const;
  void set_copied(size_t field, std::string_view value);
  // kNeither also if both stores have made the same change.
  ChangedSide changed_side(size_t field, const ComparedValues& values) const;

  bool operator==(const ImportRecord&) const = default;

 private:
  std::string origin_;
  std::array<std::string, 8> digests_;
};

// The origin of a version. It covers key, ETag and time, so it fits no copy or renamed file.
std::string origin_of_version(std::string_view source, const metadata::ObjectVersion& version);
// A delete marker takes no labels. So an imported marker has a digest of its origin as the
// nanoseconds of its time, which S3 does not show.
WallTime time_of_imported_marker(std::string_view source, std::string_view key, WallTime time);
// Whether an import from `source` made this version or delete marker. Needs all its labels.
bool was_imported_from(std::string_view source, const metadata::ObjectVersion& version);

}  // namespace dogfs::nodes
