#include "nodes/client/events/follow_labels.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

namespace dogfs::nodes {
namespace {

// Both labels are lists of "NAME:LENGTH:VALUE ", since a key may hold any byte.
void add_follow_member(std::string& text, std::string_view name, std::string_view value) {
  text += fmt::format("{}:{}:{} ", name, value.size(), value);
}

int64_t follow_number(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::max<int64_t>(number, 0);
}

std::vector<std::pair<std::string, std::string>> members_of_follow_label(
    const metadata::Labels& labels, std::string_view name) {
  const std::string text = find_label(labels, metadata::LabelKind::kXattr, name).value_or("");
  std::vector<std::pair<std::string, std::string>> members;
  for (std::string_view rest = text; !rest.empty();) {
    const size_t name_end = rest.find(':');
    const size_t length_end = rest.find(':', name_end + 1);
    if (length_end == std::string_view::npos) return {};
    const auto length = static_cast<size_t>(follow_number(rest.substr(name_end + 1)));
    if (length >= rest.size() - length_end - 1) return {};
    members.emplace_back(rest.substr(0, name_end), rest.substr(length_end + 1, length));
    rest.remove_prefix(length_end + length + 2);
  }
  return members;
}

}  // namespace

FollowRole FollowRole::of(const metadata::Labels& bucket) {
  FollowRole role;
  for (auto& [name, value] : members_of_follow_label(bucket, kFollowRoleLabel)) {
    if (name == "turn") role.turn = static_cast<uint64_t>(follow_number(value));
    if (name == "source") role.source = value;
    if (name == "lineage") role.lineage.push_back(value);
    if (name == "removes") role.removes = true;
    if (name == "promoted") role.is_promoted = true;
    if (name == "promoted") role.former_source = value;
  }
  return role;
}

std::string FollowRole::text() const {
  std::string out;
  add_follow_member(out, "turn", std::to_string(turn));
  if (follows()) add_follow_member(out, "source", source);
  for (const std::string& identity : lineage) add_follow_member(out, "lineage", identity);
  if (removes) add_follow_member(out, "removes", "");
  if (is_promoted) add_follow_member(out, "promoted", former_source);
  return out;
}

std::string FollowRole::origin_of_copies() const {
  const std::string& address = follows() ? source : former_source;
  return address.substr(0, address.find('/', address.find('/') + 1));
}

FollowProgress FollowProgress::of(const metadata::Labels& bucket) {
  FollowProgress progress;
  for (auto& [name, value] : members_of_follow_label(bucket, kFollowProgressLabel)) {
    if (name == "mode") progress.mode = value;
    if (name == "cursor") progress.cursor = value;
    if (name == "key") progress.keys.push_back(value);
    if (name == "prefix") progress.prefixes.push_back(value);
    if (name == "compared") progress.compared = {follow_number(value)};
    if (name == "complete") progress.complete = WallTime{follow_number(value)};
  }
  return progress;
}

std::string FollowProgress::text() const {
  std::string out;
  add_follow_member(out, "compared", std::to_string(compared.nanoseconds));
  if (complete) add_follow_member(out, "complete", std::to_string(complete->nanoseconds));
  add_follow_member(out, "mode", mode);
  add_follow_member(out, "cursor", cursor);
  for (const std::string& key : keys) add_follow_member(out, "key", key);
  for (const std::string& prefix : prefixes) add_follow_member(out, "prefix", prefix);
  return out;
}

bool has_imported_bytes(const metadata::ObjectVersion& version) {
  return find_label(version.labels, metadata::LabelKind::kXattr, kImportedLabel) == version.etag;
}

}  // namespace dogfs::nodes
