#include "sim/run/workloads/groups/shaped_bucket.h"

#include <algorithm>
#include <iterator>

#include "core/env/env.h"
#include "sim/run/workloads/objects/object_calls.h"

namespace dogfs::sim {
namespace {

constexpr Duration kShapeRetryPause = 300ms;
constexpr std::string_view kRankTag = "rank";
constexpr char kNewestRank = '1';
constexpr char kOlderRank = '2';
constexpr uint32_t kSecondVersionEvery = 4;
constexpr uint64_t kQuotaForWriters = 3;  // spare entries; one too few for two writers

// All characters of a name sort after the slash, so that names and keys have the same order.
std::string shaped_key(NameShape shape, uint32_t number) {
  constexpr uint32_t kKeysOfFolder = 3;
  constexpr uint32_t kLevels = 6;
  constexpr uint32_t kChainEvery = 50;
  std::string folder;
  if (shape == NameShape::kWide) folder = fmt::format("f{:04}/", number / kKeysOfFolder);
  for (uint32_t level = 0; shape == NameShape::kDeep && level < 1 + number % kLevels; ++level)
    folder += fmt::format("d{}/", (number / kLevels >> level) % 2);
  if (shape == NameShape::kDeep && number % kChainEvery == 0) folder += "c/c/c/c/c/c/c/c/c/c/c/c/";
  return fmt::format("{}k{:05}", folder, number);
}

bool lists_versions(ListingKind kind) {
  return kind == ListingKind::kVersions || kind == ListingKind::kDelimitedVersions;
}

std::string ranked(std::string_view key, std::string_view rank) {
  return fmt::format("{}{}{}", key, kRankSeparator, rank);
}

template <class T>
const Error* error_in(const Result<T>& result) {
  return result ? nullptr : &result.error();
}

}  // namespace

std::string ShapedBucket::path(std::string_view key) const {
  if (key.ends_with('/')) key.remove_suffix(1);
  return fmt::format("/{}{}{}", plan_.name, key.empty() ? "" : "/", key);
}

Task<> ShapedBucket::create(const bool* stop) {
  const metadata::CreateBucket bucket =
      plan_.versioned ? versioned_bucket(plan_.name) : metadata::CreateBucket{plan_.name, {}};
  for (; !*stop; co_await around_.env.sleep(kShapeRetryPause)) {
    const auto made = co_await change_object(around_.client, bucket);
    if (made || made.error().is(Code::kExists)) co_return;
  }
}

Task<> ShapedBucket::set_quota(const bool* stop) {
  for (; plan_.quota && !*stop; co_await around_.env.sleep(kShapeRetryPause)) {
    const metadata::Quota quota{.bytes = {}, .entries = plan_.keys + kQuotaForWriters};
    if (co_await around_.client.set_quota(path(""), quota)) co_return;
  }
}

Task<> ShapedBucket::fill(uint32_t keys, const bool* stop) {
  while (keys_tried_ < keys && !*stop) {
    const uint32_t number = keys_tried_++;
    const std::string key = shaped_key(plan_.shape, number);
    const bool twice = plan_.versioned && number % kSecondVersionEvery == 0;
    if (!co_await put(key, twice ? kOlderRank : kNewestRank)) {
      co_await around_.env.sleep(kShapeRetryPause);
      continue;
    }
    lasting_.push_back(key);
    ++around_.tally["shaped_names"];
    if (twice) (void)co_await put(key, kNewestRank);
  }
}

std::vector<std::string> ShapedBucket::lasting_keys() const {
  std::vector<std::string> keys = lasting_;
  std::ranges::sort(keys);
  return keys;
}

void ShapedBucket::settle(BucketTimeline::File file, const Error* error) {
  if (error == nullptr)
    timeline_.done(file);
  else if (!error->is(Code::kUnknown))
    timeline_.refused(file);
}

Task<Result<ShapedBucket::Stored>> ShapedBucket::put(std::string key, char rank) {
  const std::string tag(1, rank);
  const BucketTimeline::Moment asked = timeline_.ask();
  const BucketTimeline::File file = timeline_.create(ranked(key, tag));
  const metadata::Labels labels{{metadata::LabelKind::kTag, std::string(kRankTag), tag}};
  const auto stored =
      co_await put_object(around_.client, {.name = {{plan_.name}, key}}, {}, labels);
  settle(file, error_in(stored));
  if (stored) co_return Stored{file, std::move(key), stored->version};
  check_refusal(asked, stored.error());
  co_return fail(stored.error());
}

// A full disk gives the same error code as an exceeded quota.
void ShapedBucket::check_refusal(BucketTimeline::Moment asked, const Error& error) {
  if (!error.is(Code::kNoSpace) || !error.message.contains("quota")) return;
  ++around_.tally["shaped_quota_refusals"];
  if (plan_.quota && timeline_.entries_max(asked) >= plan_.keys + kQuotaForWriters) return;
  around_.violations.add(Oracle::kLinearizability, "{} had room all the time, and a put got: {}",
                         plan_.name, error);
}

// Returns a new key that sorts right after this key, in the same folder.
std::string ShapedBucket::beside(const std::string& key) {
  return fmt::format("{}_{}", key, ++names_made_);
}

Task<bool> ShapedBucket::move(Stored& stored, std::string key) {
  timeline_.rename(stored.file, ranked(key, std::string(1, kNewestRank)));
  const auto moved = co_await around_.client.rename(metadata::Rename{path(stored.key), path(key)});
  settle(stored.file, error_in(moved));
  if (moved) stored.key = std::move(key);
  around_.tally["shaped_renames"] += moved ? 1 : 0;
  co_return moved || !moved.error().is(Code::kUnknown);
}

// In a versioned bucket, deletes by version id, so that no delete marker is left.
Task<> ShapedBucket::remove(Stored stored) {
  timeline_.remove(stored.file);
  const metadata::DeleteObject deletion{.name = {{plan_.name}, stored.key, stored.version}};
  const auto removed = co_await change_object(around_.client, deletion);
  settle(stored.file, error_in(removed));
}

Task<> ShapedBucket::churn(std::string first, std::string second) {
  // Sometimes gives each file its own folder, to change the listings of folders. Such files, and
  // versioned files, are not renamed: that would leave a folder or a delete marker behind.
  const bool own_folders = !plan_.quota && around_.env.random().chance(1, 3);
  const auto place = [&](const std::string& key) {
    if (!own_folders) return beside(key);
    return beside(key.substr(0, key.rfind('/'))) + "/k";
  };
  auto one = co_await put(place(first), kNewestRank);
  const auto other = co_await put(place(second), kNewestRank);
  bool known = one.has_value();
  if (known && !own_folders && !plan_.versioned) known = co_await move(*one, beside(second));
  if (known) co_await remove(*one);
  if (other) co_await remove(*other);
}

ShapedBucket::Listing ShapedBucket::listing(ListingKind kind, std::string prefix, std::string after,
                                            uint32_t limit) {
  const bool delimited = kind != ListingKind::kKeys && kind != ListingKind::kVersions;
  const size_t slash = delimited ? after.find('/', prefix.size()) : std::string::npos;
  if (slash != std::string::npos) after.resize(slash + 1);
  // Without a version id the listing resumes after all versions of the key.
  const bool behind_ranks = lists_versions(kind) && !after.empty() && !after.ends_with('/');
  return {.kind = kind,
          .range = {.prefix = std::move(prefix),
                    .delimiter = delimited ? "/" : "",
                    .after = after,
                    .limit = limit},
          .after = behind_ranks ? ranked(after, "~") : after};
}

Task<Result<void>> ShapedBucket::ask_objects(Listing& listing, BucketTimeline::Page& page) {
  const metadata::ObjectsQuery query{{plan_.name}, listing.range, page.versions, page.versions};
  CO_TRY(listed, co_await around_.client.ask_objects<metadata::KeyListing>(query));
  std::vector<std::string> keys;
  for (const metadata::ObjectVersion& object : listed.objects) {
    const auto rank = metadata::find_label(object.labels, metadata::LabelKind::kTag, kRankTag);
    keys.push_back(page.versions ? ranked(object.key, rank.value_or("")) : object.key);
  }
  // Merges without sorting, so that the oracle still sees entries that are out of order.
  std::ranges::merge(keys, listed.prefixes, std::back_inserter(page.entries));
  page.more = listed.more;
  listing.range.after = std::move(listed.last);
  listing.range.after_id = std::move(listed.last_id);
  co_return Result<void>();
}

Task<Result<void>> ShapedBucket::ask_names(Listing& listing, BucketTimeline::Page& page) {
  std::string after = page.after.substr(std::min(page.after.size(), page.prefix.size()));
  if (after.ends_with('/')) after.pop_back();
  CO_TRY(listed, co_await around_.client.list(path(page.prefix), after, listing.range.limit));
  for (const metadata::ListEntry& entry : listed.listing.entries) {
    const bool folder = entry.attributes.kind == metadata::EntryKind::kDirectory;
    page.entries.push_back(page.prefix + entry.name + (folder ? "/" : ""));
  }
  page.more = listed.listing.more;
  co_return Result<void>();
}

Task<Result<void>> ShapedBucket::next_page(Listing& listing) {
  BucketTimeline::Page page{.prefix = listing.range.prefix,
                            .delimited = !listing.range.delimiter.empty(),
                            .versions = lists_versions(listing.kind),
                            .after = listing.after};
  const bool native = listing.kind == ListingKind::kNative;
  const BucketTimeline::Moment asked = timeline_.ask();
  const auto answered = co_await (native ? ask_names(listing, page) : ask_objects(listing, page));
  if (!answered && !answered.error().is(Code::kNotFound)) co_return answered;
  // A folder that is not found is checked as an empty page.
  auto wrong = timeline_.page_contradiction(asked, page);
  if (page.entries.size() > listing.range.limit) wrong = "it is too long";
  if (wrong)
    around_.violations.add(
        Oracle::kLinearizability,
        "a page of {} {} of {} with the prefix '{}', the delimiter '{}', after '{}': {}",
        page.entries.size(), native ? "names" : (page.versions ? "versions" : "keys"), plan_.name,
        page.prefix, listing.range.delimiter, page.after, *wrong);
  ++around_.tally["shaped_pages"];
  around_.tally["shaped_entries"] += page.entries.size();
  listing.more = page.more && !wrong;
  if (!page.entries.empty()) listing.after = page.entries.back();
  co_return Result<void>();
}

Task<Result<void>> ShapedBucket::sum() {
  const BucketTimeline::Moment asked = timeline_.ask();
  CO_TRY(found, co_await around_.client.use(path("")));
  const uint64_t entries = found.use.use.entries;
  auto wrong = timeline_.contradiction_of_sum(asked, entries);
  if (plan_.quota && entries > plan_.keys + kQuotaForWriters)
    wrong = fmt::format("its {} entries exceed the quota", entries);
  if (wrong)
    around_.violations.add(Oracle::kLinearizability, "a sum of {}: {}", plan_.name, *wrong);
  ++around_.tally["shaped_sums"];
  co_return Result<void>();
}

}  // namespace dogfs::sim
