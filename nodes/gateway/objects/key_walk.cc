#include "nodes/gateway/objects/key_walk.h"

#include <algorithm>
#include <array>

#include "core/namespace/objects/object_names.h"
#include "core/namespace/objects/versions.h"
#include "core/s3/key_path.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {
namespace {

using metadata::Attributes;
using metadata::EntryKind;
using metadata::LabelKind;

// Names of a directory sort otherwise than their keys, but within each of these ranges alike.
struct Range {
  std::string_view before;  // sorts before all its names, and behind those of the range before
  std::string_view end;
  std::string_view least;  // that its keys can begin with
  bool plain = true;       // the names are those of keys
};
constexpr std::array kRanges = {Range{"", "%s3-", ""}, Range{"%s3-key*\xff", "%s3-key,", "", false},
                                Range{"%s3-key9\xff", "%s3-key;", "", false},
                                Range{"%s3-\xff", "\xff", "%s3."}};

// Sorts before the name and behind all that do: no name has the byte 0xff.
std::string just_before(std::string name) {
  if (name.empty()) return name;
  const char last = name.back();
  name.pop_back();
  if (last == '\x01') return name;
  return name + static_cast<char>(last - 1) + '\xff';
}

bool has(const Attributes& attributes, std::string_view label) {
  return find_label(attributes.inode.labels, LabelKind::kXattr, label).has_value();
}

std::string_view first_segment(std::string_view rest) { return rest.substr(0, rest.find('/')); }

}  // namespace

KeyWalk::KeyWalk(Client& client, std::string bucket_path, WalkOptions options)
    : client_(client), options_(std::move(options)) {
  ahead_.emplace("", Ahead{.kind = Kind::kPage, .path = std::move(bucket_path)});
}

Task<KeyWalk::Found> KeyWalk::next() {
  while (!ahead_.empty()) {
    auto first = ahead_.extract(ahead_.begin());
    std::string key = std::move(first.key());
    if (key > options_.prefix && !key.starts_with(options_.prefix)) break;
    const std::string& begin = first.mapped().kind == Kind::kPage ? first.mapped().key : key;
    if (!told_.empty() && begin.starts_with(told_)) continue;
    CO_TRY(item, co_await take(std::move(key), std::move(first.mapped())));
    if (item) co_return item;
  }
  co_return std::nullopt;
}

Task<KeyWalk::Found> KeyWalk::take(std::string key, Ahead ahead) {
  if (ahead.kind == Kind::kPage) {
    const bool begins = ahead.after.empty() && ahead.end.empty();
    CO_TRY_VOID(begins ? co_await read_first_page(std::move(ahead))
                       : co_await read_page(std::move(ahead)));
    co_return std::nullopt;
  }
  if (ahead.kind == Kind::kDirectory) co_return co_await enter(std::move(key), std::move(ahead));
  if (ahead.kind == Kind::kOwnObject) {
    const auto found = co_await client_.stat(ahead.path);
    if (!found && found.error().is(Code::kNotFound)) co_return std::nullopt;
    if (!found) co_return std::unexpected(translate(found.error()));
    ahead.attributes = found->attributes;
  }
  co_return give(std::move(key), std::move(ahead.attributes));
}

// A directory whose keys all have one common prefix is told without a look at them, unless some of
// them were seen.
Task<KeyWalk::Found> KeyWalk::enter(std::string key, Ahead directory) {
  if (!leads_on(key)) co_return std::nullopt;
  const auto common = common_prefix(key);
  if (common && *common > options_.after) {
    told_ = *common;
    co_return Item{*common, std::nullopt};
  }
  if (common && *common == options_.after) co_return std::nullopt;
  ahead_.emplace(key, Ahead{.kind = Kind::kPage, .path = directory.path, .key = key});
  const bool is_object = key.ends_with('/') && !has(directory.attributes, metadata::kImpliedLabel);
  if (!is_object) co_return std::nullopt;
  co_return give(std::move(key), std::move(directory.attributes));
}

KeyWalk::Found KeyWalk::give(std::string key, Attributes attributes) {
  const bool seen = options_.from ? key < options_.after : key <= options_.after;
  if (seen || !key.starts_with(options_.prefix) || key == last_) return std::nullopt;
  if (auto common = common_prefix(key)) {
    if (*common == options_.after) return std::nullopt;
    told_ = *common;
    return Item{*std::move(common), std::nullopt};
  }
  last_ = key;
  return Item{std::move(key), std::move(attributes)};
}

bool KeyWalk::leads_on(std::string_view begin) const {
  const std::string_view prefix = options_.prefix;
  const std::string_view after = options_.after;
  return (begin.starts_with(prefix) || prefix.starts_with(begin)) &&
         (begin > after || after.starts_with(begin));
}

std::optional<std::string> KeyWalk::common_prefix(std::string_view key) const {
  if (options_.delimiter.empty() || key.size() <= options_.prefix.size() ||
      !key.starts_with(options_.prefix))
    return std::nullopt;
  const size_t at = key.find(options_.delimiter, options_.prefix.size());
  if (at == key.npos) return std::nullopt;
  return std::string(key.substr(0, at + options_.delimiter.size()));
}

// The least plain name in the directory with these keys that is wanted; but see add_shorter_names.
std::string KeyWalk::first_name(const std::string& key) const {
  std::string_view first;
  for (const std::string* bound : {&options_.prefix, &options_.after})
    if (bound->starts_with(key))
      first = std::max(first, first_segment(std::string_view(*bound).substr(key.size())));
  return std::string(first);
}

Task<s3::Result<metadata::Listing>> KeyWalk::list(Ahead& page) {
  metadata::ListQuery query{.path = page.path, .after = page.after};
  query.limit = limits::kListPageMax;
  query.labels = {"etag", std::string(metadata::kImpliedLabel), std::string(metadata::kOwnLabel),
                  std::string(metadata::kVersionLabel)};
  CO_TRY(listed, translate(co_await client_.list(std::move(query))));
  co_return std::move(listed.listing);
}

Task<s3::Result<>> KeyWalk::read_first_page(Ahead page) {
  const std::string first = first_name(page.key);
  if (!first.empty()) {
    CO_TRY_VOID(co_await add_shorter_names(page, first));
    page.after = just_before(first);
  }
  const auto listed = co_await list(page);
  // Another may have removed it since its name was read.
  const bool gone = !listed && listed.error().code == s3::ErrorCode::kNoSuchKey;
  if (gone && !page.key.empty()) co_return s3::Result<>();
  if (!listed) co_return std::unexpected(listed.error());
  for (const metadata::ListEntry& entry : listed->entries) add(page, entry);
  const std::string read_to = listed->more ? listed->entries.back().name : "\xff";
  // Names before the first one were not read; only plain ones are surely not wanted.
  CO_TRY(has_others, co_await has_other_names(page));
  for (const Range& range : kRanges) {
    const bool skipped = page.after >= range.end;
    if (skipped ? range.plain || !has_others : read_to >= range.end) continue;
    Ahead rest{.kind = Kind::kPage, .path = page.path, .key = page.key};
    const bool begun = !skipped && read_to > range.before;
    rest.after = begun ? read_to : range.before;
    rest.end = range.end;
    const std::string least = begun ? s3::part_of_key(read_to).text : std::string(range.least);
    ahead_.emplace(page.key + least, std::move(rest));
  }
  co_return s3::Result<>();
}

// Whether keys that cannot be paths lie before the names that a page began with.
Task<s3::Result<bool>> KeyWalk::has_other_names(Ahead& page) {
  const Range& first = kRanges[1];
  const Range& last = kRanges[2];
  if (page.after < last.end) co_return false;
  const auto listed = co_await client_.list(page.path, std::string(first.before), 1);
  if (!listed) co_return std::unexpected(translate(listed.error()));
  const auto& entries = listed->listing.entries;
  co_return !entries.empty() && entries.front().name < last.end;
}

Task<s3::Result<>> KeyWalk::read_page(Ahead page) {
  const auto listed = co_await list(page);
  if (!listed && listed.error().code == s3::ErrorCode::kNoSuchKey) co_return s3::Result<>();
  if (!listed) co_return std::unexpected(listed.error());
  for (const metadata::ListEntry& entry : listed->entries)
    if (entry.name < page.end) add(page, entry);
  if (!listed->more || listed->entries.back().name >= page.end) co_return s3::Result<>();
  page.after = listed->entries.back().name;
  const std::string least = page.key + s3::part_of_key(page.after).text;
  ahead_.emplace(least, std::move(page));
  co_return s3::Result<>();
}

void KeyWalk::add(const Ahead& page, metadata::ListEntry entry) {
  const s3::NamePart part = s3::part_of_key(entry.name);
  if (part.reserved) return;
  const std::string key = page.key + part.text;
  const std::string path = page.path + '/' + entry.name;
  if (entry.attributes.kind == EntryKind::kFile) {
    ahead_.emplace(key, Ahead{.path = path, .attributes = std::move(entry.attributes)});
    return;
  }
  if (has(entry.attributes, metadata::kOwnLabel))
    ahead_.emplace(key, Ahead{.kind = Kind::kOwnObject,
                              .path = fmt::format("{}/{}", path, metadata::kOwnObject)});
  ahead_.emplace(
      part.continued ? key : key + '/',
      Ahead{.kind = Kind::kDirectory, .path = path, .attributes = std::move(entry.attributes)});
}

// Behind "a-b" come the keys of the directory "a", whose name sorts before: "-" is less than "/".
Task<s3::Result<>> KeyWalk::add_shorter_names(Ahead page, std::string first) {
  for (size_t end = 1; end < first.size(); ++end) {
    const std::string name = first.substr(0, end);
    if (first[end] >= '/' || !leads_on(page.key + name + '/')) continue;
    auto found = co_await client_.stat(page.path + '/' + name);
    if (!found && found.error().is(Code::kNotFound)) continue;
    if (!found) co_return std::unexpected(translate(found.error()));
    if (found->attributes.kind == EntryKind::kDirectory) add(page, {name, found->attributes});
  }
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes
