// Listings of objects, versions, uploads and parts, in small pages, against the model's whole list.

#include <algorithm>
#include <array>

#include <fmt/ranges.h>

#include "core/namespace/api/cluster_version.h"
#include "sim/run/workloads/objects/random_settings.h"
#include "sim/run/workloads/trials/trial_bucket.h"
#include "sim/run/workloads/trials/trials.h"

namespace dogfs::sim {
namespace {

class ListingTrial {
 public:
  enum class Kind : uint8_t { kObjects, kVersions, kUploads };

  ListingTrial(Random& random, const TrialMetadata& metadata, TrialBucket& bucket)
      : random_(random), metadata_(metadata), bucket_(bucket) {}

  Result<> compare(Kind kind, Tally& tally) {
    const metadata::KeyRange range{
        .prefix = bucket_.draw_prefix(),
        .delimiter = pick_from(random_, std::array{"", "", "", "/", "/", "-", "/b"}),
        .after = random_.chance(1, 4) ? bucket_.draw_key() : "",
        .limit = static_cast<uint32_t>(random_.between(1, 4))};
    const Lines expected = expected_for(kind, range);
    TRY(found, read_pages(kind, range, expected.size() + 1, tally));
    if (found == expected) return {};
    constexpr std::array kKinds{"objects", "versions", "uploads"};
    return disagreement(
        "the {} with the prefix '{}' and the delimiter '{}', after '{}' in pages of {}, are [{}] "
        "instead of [{}]",
        kKinds.at(std::to_underlying(kind)), range.prefix, range.delimiter, range.after,
        range.limit, fmt::join(found, ", "), fmt::join(expected, ", "));
  }

  Result<> compare_parts(const TrialBucket::Upload& upload) {
    metadata::PartsQuery query{.name = {{TrialBucket::kName}, upload.key},
                               .upload = upload.id,
                               .limit = static_cast<uint32_t>(random_.between(1, 2))};
    std::vector<uint32_t> found;
    for (bool more = true; more && found.size() <= upload.parts.size();) {
      TRY(page, metadata_.read<metadata::PartListing>(query));
      more = page.more;
      if (page.parts.size() > query.limit || (more && page.parts.empty()))
        return disagreement("a page of {} parts has {}", query.limit, page.parts.size());
      for (const auto& part : page.parts) found.push_back(query.after = part.number);
    }
    if (std::ranges::equal(found, upload.parts)) return {};
    return disagreement("an upload has the parts [{}] instead of [{}]", fmt::join(found, ", "),
                        fmt::join(upload.parts, ", "));
  }

 private:
  using Lines = std::vector<std::string>;
  // A key and its line. The line of a common prefix is that prefix.
  using Rows = std::multimap<std::string, std::string>;

  static std::string line_of(const std::string& key, const TrialBucket::Version& version,
                             bool is_latest) {
    return fmt::format("{} {} of {} bytes{}{} ({})", key, version.id, version.size,
                       version.is_marker ? " marker" : "", is_latest ? " latest" : "",
                       fmt::join(version.tags, " "));
  }

  static std::string line_of(const metadata::ObjectVersion& object) {
    TrialBucket::Version version{object.version, object.delete_marker, object.length};
    for (const metadata::Label& label : object.labels)
      if (label.kind == metadata::LabelKind::kTag) version.tags.insert(label.name);
    return line_of(object.key, version, object.latest);
  }

  Rows rows_of(Kind kind) const {
    Rows rows;
    if (kind == Kind::kUploads) {
      for (const auto& upload : bucket_.uploads())
        rows.emplace(upload.key, upload.key + ' ' + upload.id);
      return rows;
    }
    for (const auto& [key, versions] : bucket_.versions())
      for (size_t i = 0; i < versions.size(); ++i)
        if (kind == Kind::kVersions || (i == 0 && !versions[i].is_marker))
          rows.emplace(key, line_of(key, versions[i], i == 0));
    return rows;
  }

  Lines expected_for(Kind kind, const metadata::KeyRange& range) const {
    Lines lines;
    for (const auto& [key, line] : rows_of(kind)) {
      if (!key.starts_with(range.prefix)) continue;
      const size_t at =
          range.delimiter.empty() ? key.npos : key.find(range.delimiter, range.prefix.size());
      const std::string name = at == key.npos ? key : key.substr(0, at + range.delimiter.size());
      if (name <= range.after || (!lines.empty() && lines.back() == name)) continue;
      lines.push_back(at == key.npos ? line : name);
    }
    return lines;
  }

  Result<Lines> read_pages(Kind kind, metadata::KeyRange range, size_t lines_max, Tally& tally) {
    const metadata::BucketName bucket{TrialBucket::kName};
    Lines lines;
    for (bool more = true; more && lines.size() < lines_max;) {
      metadata::Query query = metadata::UploadsQuery{bucket, range};
      if (kind != Kind::kUploads)
        query = metadata::ObjectsQuery{bucket, range, kind == Kind::kVersions, true};
      TRY(page, metadata_.read<metadata::KeyListing>(query));
      Rows rows;
      for (const auto& object : page.objects) rows.emplace(object.key, line_of(object));
      for (const auto& upload : page.uploads)
        rows.emplace(upload.key, upload.key + ' ' + upload.id);
      for (const std::string& prefix : page.prefixes) rows.emplace(prefix, prefix);
      more = page.more;
      if (rows.size() > range.limit || (more && rows.size() < range.limit))
        return disagreement("a page of {} entries has {}", range.limit, rows.size());
      for (const auto& [key, line] : rows) lines.push_back(line);
      if (more) ++tally["trials.continued_pages"];
      range.after = page.last;
      range.after_id = page.last_id;
    }
    return lines;
  }

  Random& random_;
  const TrialMetadata& metadata_;
  TrialBucket& bucket_;
};

}  // namespace

Result<> try_bucket_listings(Random& random, Tally& tally) {
  using Kind = ListingTrial::Kind;
  TrialMetadata metadata(random, metadata::kObjectRowsVersion);
  TRY_VOID(metadata.require(metadata::CreateBucket{.name = TrialBucket::kName}));
  TrialBucket bucket(random, metadata);
  ListingTrial trial(random, metadata, bucket);
  for (int round = 0; round < 4; ++round) {
    for (int step = 0; step < 10; ++step) TRY_VOID(bucket.change());
    for (int step = 0; step < 2; ++step) TRY_VOID(bucket.begin_upload());
    for (const Kind kind : {Kind::kObjects, Kind::kVersions, Kind::kUploads})
      for (int range = 0; range < 2; ++range) TRY_VOID(trial.compare(kind, tally));
    for (const TrialBucket::Upload& upload : bucket.uploads())
      if (!upload.parts.empty()) TRY_VOID(trial.compare_parts(upload));
  }
  return {};
}

}  // namespace dogfs::sim
